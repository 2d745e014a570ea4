/* Whole blocks are read, those at the ends too. */
#include "client/lib/lent.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/timed_read.h"
#include "common/check.h"

/* The bytes between start and end that are no holes. UINT64_MAX: the holes make
 * no sense. */
static uint64_t count_data(const DistributedFs__LentChunk *message)
{
	const uint64_t bytes = message->end - message->start;
	uint64_t end = 0, hole_bytes = 0;

	if (message->n_holes % 2 != 0)
		return UINT64_MAX;
	for (size_t i = 0; i < message->n_holes; i += 2) {
		if (message->holes[i] < end)
			return UINT64_MAX;
		end = (uint64_t)message->holes[i] + message->holes[i + 1];
		hole_bytes += message->holes[i + 1];
	}
	return end <= bytes ? bytes - hole_bytes : UINT64_MAX;
}

static bool makes_sense(const DistributedFs__LentChunk *message)
{
	const uint64_t blocks =
		((uint64_t)message->chunk_bytes + BLOCKSUM_BYTES - 1) /
		BLOCKSUM_BYTES;

	return message->start < message->end &&
	       message->chunk_offset <= message->chunk_bytes &&
	       count_data(message) <=
		       message->chunk_bytes - message->chunk_offset &&
	       message->n_block_sums == blocks;
}

struct lent *lent_new(const DistributedFs__LentChunk *message, int fd)
{
	const size_t sums_bytes =
		message->n_block_sums * sizeof(message->block_sums[0]);
	const size_t holes_bytes = message->n_holes * sizeof(message->holes[0]);
	struct lent *lent =
		makes_sense(message) && fd >= 0
			? malloc(sizeof(*lent) + sums_bytes + holes_bytes)
			: NULL;

	if (lent == NULL) {
		if (fd >= 0)
			close(fd);
		return NULL;
	}
	*lent = (struct lent){
		.fd = fd,
		.data_offset = message->data_offset,
		.chunk = message->chunk,
		.chunk_bytes = message->chunk_bytes,
		.chunk_offset = message->chunk_offset,
		.start = message->start,
		.end = message->end,
		.block_count = (uint32_t)message->n_block_sums,
		.hole_count = (uint32_t)(message->n_holes / 2),
	};
	memcpy(lent->block_sums, message->block_sums, sums_bytes);
	if (holes_bytes > 0)
		lent->holes = memcpy(lent->block_sums + lent->block_count,
				     message->holes, holes_bytes);
	return lent;
}

void lent_free(struct lent *lent)
{
	if (lent != NULL)
		close(lent->fd);
	free(lent);
}

static enum rfs_err read_all(int fd, uint8_t *to, size_t bytes, off_t offset)
{
	while (bytes > 0) {
		ssize_t got = timed_read(fd, to, bytes, offset);

		if (got < 0)
			return RFS_ERR_IO;
		if (got == 0)
			return RFS_ERR_CORRUPT;
		to += got;
		offset += got;
		bytes -= (size_t)got;
	}
	return RFS_ERR_OK;
}

/* Bytes of the chunk; *data points into room. */
static enum rfs_err read_blocks(const struct lent *lent, uint32_t from,
				size_t bytes, void *room, uint8_t **data)
{
	const uint32_t first = from / BLOCKSUM_BYTES;
	const uint32_t start = first * BLOCKSUM_BYTES;
	uint32_t end = from + (uint32_t)bytes + BLOCKSUM_BYTES - 1;
	uint8_t *at = room;

	end -= end % BLOCKSUM_BYTES;
	if (end > lent->chunk_bytes)
		end = lent->chunk_bytes;
	enum rfs_err err = read_all(lent->fd, at, end - start,
				    (off_t)lent->data_offset + start);

	for (uint32_t block = first;
	     err == RFS_ERR_OK && at < (uint8_t *)room + (end - start);
	     block++) {
		size_t left = (size_t)((uint8_t *)room + (end - start) - at);
		size_t part = left < BLOCKSUM_BYTES ? left : BLOCKSUM_BYTES;

		if (blocksum(lent->chunk, block, at, part) !=
		    lent->block_sums[block])
			err = RFS_ERR_CORRUPT;
		at += part;
	}
	*data = (uint8_t *)room + (from - start);
	return err;
}

/* Of the file's bytes from lent->start to `at` after it. */
static uint32_t data_before(const struct lent *lent, uint64_t at)
{
	uint64_t bytes = at;

	for (size_t i = 0; i < lent->hole_count && lent->holes[2 * i] < at; i++)
		bytes -= MIN(lent->holes[2 * i + 1], at - lent->holes[2 * i]);
	return (uint32_t)bytes;
}

/* The data of [from, to), counted from lent->start, lies end to end. Move it to
 * its places, the last first, and fill the holes. */
static void spread(const struct lent *lent, uint64_t from, uint64_t to,
		   uint8_t *data, size_t data_bytes)
{
	for (size_t i = lent->hole_count; i-- > 0;) {
		const uint64_t hole = lent->holes[2 * i];
		const uint64_t start = MAX(hole, from);
		const uint64_t end = MIN(hole + lent->holes[2 * i + 1], to);

		if (start >= end)
			continue;
		data_bytes -= to - end;
		memmove(data + (end - from), data + data_bytes, to - end);
		memset(data + (start - from), 0, end - start);
		to = start;
	}
}

enum rfs_err lent_read(const struct lent *lent, uint64_t offset, size_t bytes,
		       void *room, const void **data)
{
	CHECK(offset >= lent->start);
	CHECK(offset + bytes <= lent->end);
	const uint64_t at = offset - lent->start;
	const uint32_t skipped = data_before(lent, at);
	const uint32_t data_bytes = data_before(lent, at + bytes) - skipped;
	uint8_t *got = room;
	enum rfs_err err = RFS_ERR_OK;

	if (data_bytes > 0)
		err = read_blocks(lent, lent->chunk_offset + skipped,
				  data_bytes, room, &got);
	if (err == RFS_ERR_OK)
		spread(lent, at, at + bytes, got, data_bytes);
	*data = got;
	return err;
}
