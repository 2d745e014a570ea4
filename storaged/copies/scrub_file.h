/* The format of the file `scrub`: a pass and a bad-chunk list. All numbers are
 * little-endian.
 *
 *	u32 magic, u32 version, u32 state, u32 has_ended
 *	u64 each: number, cursor, done_bytes, bad_count, began_wall_ns,
 *	          ended_wall_ns, last_took_ns, last_bytes, last_bad_count
 *	u64 not 0 if the bad-chunk list is incomplete
 *	u64 count, and so many chunk ids
 *	if it is incomplete: the spans of the other ids; if absent, all ids
 *	u32 CRC32C of all before
 *
 * Without a sound file a new pass begins, and finds the same chunks again.
 */
#ifndef RAFTFS_STORAGED_COPIES_SCRUB_FILE_H
#define RAFTFS_STORAGED_COPIES_SCRUB_FILE_H

#include "storaged/core/copies/pass.h"
#include "storaged/data/bad_chunks.h"

#define SCRUB_FILE_NAME "scrub"
#define SCRUB_FILE_MAX_BYTES                                                   \
	(128 + ID_SPANS_MAX_BYTES + BAD_CHUNKS_MAX * sizeof(uint64_t))

/* Returns the image's length, or 0 if out of memory. */
size_t scrub_file_encode(const struct pass *pass,
			 const struct bad_chunks *bad_chunks,
			 uint8_t image[SCRUB_FILE_MAX_BYTES]);

/* Fills *pass, and adds the image's chunks to the bad-chunk list. If the image
 * is damaged, returns false and changes nothing. */
bool scrub_file_decode(const uint8_t *image, size_t bytes, struct pass *pass,
		       struct bad_chunks *bad_chunks);

#endif
