/* Receipts for deposits. A deposit is data that a client has sent as a chunk
 * (WRITE_STORE in files.proto), and will name in a later WRITE. A mount also
 * puts receipts into a batch. A receipt has the same fields as a piece of a
 * command, and the state checks them as it does for any other command. */
#ifndef RAFTFS_STORAGED_AUTH_RECEIPTS_H
#define RAFTFS_STORAGED_AUTH_RECEIPTS_H

#include <stddef.h>
#include <stdint.h>

#include "storaged/core/command.h"

#define RECEIPT_BYTES (8u + 4u + COMMAND_HASH_BYTES)

void receipt_encode(const struct command_piece *piece,
		    uint8_t image[RECEIPT_BYTES]);

/* Decodes all receipts of one WRITE into the command's pieces. Returns INVALID
 * if the data is empty or is not a list of receipts, and FBIG for more than
 * COMMAND_PIECES_MAX receipts. */
RFS_MUST_USE enum rfs_err receipts_decode(const void *data, size_t bytes,
					  struct command *command);

#endif
