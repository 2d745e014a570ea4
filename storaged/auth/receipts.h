/* Encodes and decodes receipts for deposits. A deposit is file data that a
 * client sends to the nodes before the write that uses it (WRITE_STORE in
 * files.proto). The nodes keep the data as a chunk, and return a receipt that
 * identifies the chunk. The client names the data by that receipt in a later
 * WRITE, or in a batch of changes.
 *
 * A receipt has the same fields as struct command_piece. They are checked when
 * the command is applied, as for any other command.
 */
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
