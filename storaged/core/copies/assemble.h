/* Rebuilds a chunk from the sound blocks of several damaged copies (STORAGE.md
 * E2).
 *
 * Each block is taken from a copy in which it has the right checksum. Without
 * checksums, the different versions of a block are tried in turn. If two or
 * more copies agree on a version, such a version is tried first. Only the hash
 * of the whole chunk decides. Pure. */
#ifndef RAFTFS_STORAGED_CORE_COPIES_ASSEMBLE_H
#define RAFTFS_STORAGED_CORE_COPIES_ASSEMBLE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

#define ASSEMBLE_COPIES_MAX 16u
#define ASSEMBLE_TRIES_MAX  128u

struct assemble {
	uint64_t chunk;
	uint32_t bytes;
	/* A checksum for each block (common/blocksum.h); NULL if unknown. */
	const uint32_t *block_sums;
	/* The damaged copies of the chunk. A copy may be shorter than the
	 * chunk. */
	struct bytes copies[ASSEMBLE_COPIES_MAX];
	uint32_t copy_count;
	bool (*has_right_hash)(void *ctx, const uint8_t *data, uint32_t bytes);
	void *ctx;
};

/* Writes the chunk to data, which must have room for it. Returns false if no
 * combination that was tried has the right hash, or if memory is short. */
bool assemble_chunk(const struct assemble *job, uint8_t *data);

#endif
