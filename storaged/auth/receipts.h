/* Receipts for data that a client stored before it names it in a WRITE
 * (WRITE_STORE in files.proto). A mount also puts it into a batch. It says
 * what a command says of a piece; the state checks it like any other command.
 */
#ifndef RAFTFS_STORAGED_AUTH_RECEIPTS_H
#define RAFTFS_STORAGED_AUTH_RECEIPTS_H

#include <stddef.h>
#include <stdint.h>

#include "storaged/core/command.h"

#define RECEIPT_BYTES (8u + 4u + COMMAND_HASH_BYTES)

void receipt_encode(const struct command_piece *piece,
		    uint8_t image[RECEIPT_BYTES]);

/* All receipts of one WRITE as the command's pieces. INVALID: not receipts, or
 * none; FBIG: more than COMMAND_PIECES_MAX. */
RFS_MUST_USE enum rfs_err receipts_decode(const void *data, size_t bytes,
					  struct command *command);

#endif
