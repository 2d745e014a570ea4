/* Reads aligned ranges with O_DIRECT, and block by block after an error. */
#include "storaged/disk/rawcopy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/os/sectors.h"
#include "storaged/core/machine.h"
#include "storaged/disk/direct.h"

#define BLOCK_BYTES  ((size_t)DIRECT_ALIGN_BYTES)
#define BUFFER_BYTES (CHUNKFILE_HEAD_BYTES + (size_t)CHUNKFILE_DATA_MAX)
/* Records with consecutive ids are mostly neighbours in a pack. */
#define PACK_READ_BYTES ((size_t)128 * 1024)
#define BAD_BLOCKS_MAX	32u /* each may take the disk seconds */

void rawcopy_reader_fini(struct rawcopy_reader *reader)
{
	free(reader->buffer);
	reader->buffer = NULL;
	reader->pack = 0;
}

static void read_blocks(struct rawcopy_reader *reader, int fd, size_t bytes)
{
	uint32_t bad_count = 0;

	while (reader->bytes < bytes && bad_count < BAD_BLOCKS_MAX) {
		uint8_t *block = reader->buffer + reader->bytes;
		const off_t at = (off_t)(reader->offset + reader->bytes);
		ssize_t got = pread(fd, block, BLOCK_BYTES, at);

		if (got < 0 && errno == EIO)
			sectors_note_bad(fd, at);
		if (got < 0) {
			memset(block, 0, BLOCK_BYTES);
			got = BLOCK_BYTES;
			reader->had_errors = true;
			bad_count++;
		}
		reader->bytes += (size_t)got;
		if ((size_t)got < BLOCK_BYTES)
			return;
	}
}

/* Takes the result of an open, and closes the file. */
static enum rfs_err fill(struct rawcopy_reader *reader, int fd, uint64_t offset,
			 size_t bytes)
{
	reader->pack = 0;
	reader->offset = offset;
	reader->bytes = 0;
	reader->had_errors = fd < 0;
	if (fd < 0 && errno == ENOENT)
		return RFS_ERR_NOENT;
	if (fd < 0)
		return errno == EMFILE || errno == ENFILE || errno == ENOMEM
			       ? RFS_ERR_NOMEM
			       : RFS_ERR_OK;
	const ssize_t got = pread(fd, reader->buffer, bytes, (off_t)offset);

	/* A read that ends at a block boundary may have stopped at an error. */
	reader->bytes = (size_t)MAX(got, 0);
	if (reader->bytes % BLOCK_BYTES == 0)
		read_blocks(reader, fd, bytes);
	close(fd);
	return RFS_ERR_OK;
}

static enum rfs_err read_record(struct rawcopy_reader *reader,
				const struct pack_place *place,
				struct bytes *image)
{
	const uint64_t start = place->offset / BLOCK_BYTES * BLOCK_BYTES;
	const size_t bytes = PACKRECORD_HEAD_BYTES + (size_t)place->bytes;
	const uint64_t end = place->offset + bytes;

	if (place->bytes == 0)
		return RFS_ERR_NOENT;
	if (reader->pack != place->pack || reader->had_errors ||
	    place->offset < reader->offset ||
	    end > reader->offset + reader->bytes) {
		const size_t needed = roundup(end - start, BLOCK_BYTES);
		enum rfs_err err =
			fill(reader, packs_open_raw(reader->packs, place->pack),
			     start, MAX(needed, PACK_READ_BYTES));

		/* The error may lie in another record. */
		if (err == RFS_ERR_OK && reader->had_errors)
			err = fill(reader,
				   packs_open_raw(reader->packs, place->pack),
				   start, needed);
		if (err != RFS_ERR_OK)
			return err;
		reader->pack = place->pack;
	}
	const size_t at = MIN(place->offset - reader->offset, reader->bytes);

	*image = (struct bytes){reader->buffer + at,
				MIN(bytes, reader->bytes - at)};
	return RFS_ERR_OK;
}

enum rfs_err rawcopy_read(struct rawcopy_reader *reader, uint64_t chunk,
			  const struct pack_place *place, struct bytes *image)
{
	enum rfs_err err;

	if (!reader->buffer)
		reader->buffer = aligned_alloc(BLOCK_BYTES, BUFFER_BYTES);
	if (!reader->buffer)
		return RFS_ERR_NOMEM;
	if (chunk & MACHINE_CHUNK_INLINE) {
		err = read_record(reader, place, image);
	} else {
		struct bundle_slot slot;
		const int fd = chunks_open_raw(reader->chunks, chunk, &slot);

		err = fill(reader, fd, slot.offset,
			   MIN(roundup(slot.bytes, BLOCK_BYTES), BUFFER_BYTES));
		if (slot.is_shared && !chunks_has(reader->chunks, chunk))
			err = RFS_ERR_NOENT;
		*image = (struct bytes){reader->buffer,
					MIN(reader->bytes, slot.bytes)};
	}
	return err == RFS_ERR_OK && reader->had_errors ? RFS_ERR_CORRUPT : err;
}

struct bytes rawcopy_data(uint64_t chunk, struct bytes image)
{
	const size_t head_bytes = chunk & MACHINE_CHUNK_INLINE
					  ? PACKRECORD_HEAD_BYTES
					  : CHUNKFILE_HEAD_BYTES;

	if (image.bytes <= head_bytes)
		return (struct bytes){NULL, 0};
	return (struct bytes){image.data + head_bytes,
			      image.bytes - head_bytes};
}

bool rawcopy_is_intact(uint64_t chunk, uint32_t bytes,
		       const uint8_t sha256[HASH_BYTES], struct bytes image)
{
	const struct bytes data = rawcopy_data(chunk, image);
	struct chunkfile file;

	if (bytes == 0 || data.bytes < bytes)
		return false;
	if (chunk & MACHINE_CHUNK_INLINE)
		return packrecord_is_sound(image.data, chunk, bytes);
	return chunkfile_decode(image.data, chunk, &file) == RFS_ERR_OK &&
	       file.bytes == bytes &&
	       memcmp(file.sha256, sha256, HASH_BYTES) == 0 &&
	       chunkfile_check(&file, 0, data.data, bytes) == RFS_ERR_OK;
}

enum rfs_err rawcopy_verify(struct rawcopy_reader *reader, uint64_t chunk,
			    const struct pack_place *place, uint32_t bytes,
			    const uint8_t sha256[HASH_BYTES])
{
	uint8_t found[HASH_BYTES];
	struct bytes image;
	enum rfs_err err = rawcopy_read(reader, chunk, place, &image);

	if (err != RFS_ERR_OK)
		return err;
	if (!rawcopy_is_intact(chunk, bytes, sha256, image))
		return RFS_ERR_CORRUPT;
	hash_bytes(rawcopy_data(chunk, image).data, bytes, found);
	return memcmp(found, sha256, HASH_BYTES) == 0 ? RFS_ERR_OK
						      : RFS_ERR_CORRUPT;
}

bool rawcopy_is_out(const struct chunks *chunks, uint64_t chunk)
{
	return !(chunk & MACHINE_CHUNK_INLINE) && chunks_are_out(chunks);
}
