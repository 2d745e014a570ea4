/* SHA-256 of several messages at once, each in one lane of a vector. On a
 * processor without SHA instructions that is faster than one after another.
 * Any thread. */
#ifndef RAFTFS_STORAGED_DISK_HASH_LANES_H
#define RAFTFS_STORAGED_DISK_HASH_LANES_H

#include "common/bytes.h"
#include "storaged/disk/hash.h"

#define HASH_LANES	 8u
#define HASH_BLOCK_BYTES 64u

/* Hashes 1 to HASH_LANES messages. The time depends only on the longest
 * message. */
void hash_lanes(const struct bytes *messages, uint32_t count,
		uint8_t (*hashes)[HASH_BYTES]);

/* Returns the least number of messages for which hash_lanes() is faster than
 * hash_bytes(). A result above HASH_LANES means that it never is. The first
 * call measures both for about a millisecond. */
uint32_t hash_lanes_count_min(void);

/* Cuts the data into slices of slice_bytes, and computes the SHA-256 of each
 * slice. The last slice may be short. slice_bytes must be a multiple of
 * HASH_BLOCK_BYTES. Uses hash_lanes() or hash_bytes(), whichever is faster. */
void hash_lanes_slices(const uint8_t *data, size_t bytes, size_t slice_bytes,
		       uint8_t (*hashes)[HASH_BYTES]);

#endif
