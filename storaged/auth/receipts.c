/* Encodes a deposit as a receipt, and decodes receipts into a command. */
#include "storaged/auth/receipts.h"

#include <string.h>

void receipt_encode(const struct command_piece *piece,
		    uint8_t image[RECEIPT_BYTES])
{
	struct writer w;

	writer_init(&w, image, RECEIPT_BYTES);
	writer_u64le(&w, piece->chunk);
	writer_u32le(&w, piece->bytes);
	writer_put(&w, piece->sha256, COMMAND_HASH_BYTES);
}

enum rfs_err receipts_decode(const void *data, size_t bytes,
			     struct command *command)
{
	const size_t count = bytes / RECEIPT_BYTES;
	struct reader r;

	if (count == 0 || bytes % RECEIPT_BYTES != 0)
		return RFS_ERR_INVALID;
	if (count > COMMAND_PIECES_MAX)
		return RFS_ERR_FBIG;
	reader_init(&r, data, bytes);
	command->piece_count = (uint32_t)count;
	for (size_t i = 0; i < count; i++) {
		struct command_piece *piece = &command->pieces[i];

		piece->chunk = reader_u64le(&r);
		piece->bytes = reader_u32le(&r);
		memcpy(piece->sha256, reader_take(&r, COMMAND_HASH_BYTES),
		       COMMAND_HASH_BYTES);
	}
	return command_check(command);
}
