/* Reads this node's copy of a chunk from the disk itself, past the page cache.
 * The scrub uses it to check copies, and repair uses it to salvage the sound
 * blocks of a damaged copy.
 *
 * An "image" is the chunk in its on-disk form. That is a whole chunk file
 * (chunkfile.h), or a record of a pack file with its head (packrecord.h). Calls
 * block, and any thread may use a reader.
 */
#ifndef RAFTFS_STORAGED_DISK_RAWCOPY_H
#define RAFTFS_STORAGED_DISK_RAWCOPY_H

#include "storaged/disk/chunks.h"
#include "storaged/disk/packindex.h"
#include "storaged/disk/packs.h"

/* Set the first two members; the others begin as zeros. */
struct rawcopy_reader {
	struct chunks *chunks;
	const struct packs *packs;

	uint8_t *buffer;
	/* The part of a pack that is in the buffer. `pack` is 0 if the buffer
	 * holds no pack. */
	uint32_t pack;
	uint64_t offset;
	size_t bytes;
	bool had_errors;
};

/* Frees the buffer. The reader may be used again. */
void rawcopy_reader_fini(struct rawcopy_reader *reader);

/* Reads a chunk in its on-disk form, with head and checksums, into *image.
 * *image is valid until the next call, and may be short. For a small chunk,
 * `place` is the result of packs_locate(); for a large chunk it is ignored.
 *
 * Errors: NOENT; CORRUPT if some blocks were unreadable, which are zeros in
 * *image; NOMEM if memory or descriptors are lacking, which says nothing about
 * the chunk.
 */
RFS_MUST_USE enum rfs_err rawcopy_read(struct rawcopy_reader *reader,
				       uint64_t chunk,
				       const struct pack_place *place,
				       struct bytes *image);

/* Returns the chunk's data within an image from rawcopy_read(), without the
 * head. */
struct bytes rawcopy_data(uint64_t chunk, struct bytes image);

/* Returns true if the image is whole by its own checksums, and was written for
 * a chunk with this length and hash. Its data is not hashed. */
bool rawcopy_is_intact(uint64_t chunk, uint32_t bytes,
		       const uint8_t sha256[HASH_BYTES], struct bytes image);

/* Reads the copy, and checks its checksums and its hash. Errors as for
 * rawcopy_read(). */
RFS_MUST_USE enum rfs_err rawcopy_verify(struct rawcopy_reader *reader,
					 uint64_t chunk,
					 const struct pack_place *place,
					 uint32_t bytes,
					 const uint8_t sha256[HASH_BYTES]);

/* Returns true if the chunk belongs on a disk that is out of service, so
 * nothing is known about this node's copy. */
bool rawcopy_is_out(const struct chunks *chunks, uint64_t chunk);

#endif
