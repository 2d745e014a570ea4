/* Repairs a chunk from several damaged copies. It lists the different contents
 * that the copies have for each block, and tries their combinations. */
#include "storaged/core/copies/assemble.h"

#include <stdlib.h>
#include <string.h>

#include "common/blocksum.h"
#include "common/check.h"

struct block {
	uint32_t offset;
	uint32_t bytes;
	const uint8_t *versions[ASSEMBLE_COPIES_MAX];
	uint32_t version_count;
	uint32_t chosen;
};

/* Adds one copy's content of the block to the candidates. If another copy had
 * the same content, that candidate moves to the front, to be tried first. */
static void add_version(struct block *block, const uint8_t *version)
{
	for (uint32_t i = 0; i < block->version_count; i++) {
		if (memcmp(block->versions[i], version, block->bytes) != 0)
			continue;
		block->versions[i] = block->versions[0];
		block->versions[0] = version;
		return;
	}
	block->versions[block->version_count++] = version;
}

/* Returns false if no copy has a usable version of this block. */
static bool find_versions(const struct assemble *job, uint32_t number,
			  struct block *block)
{
	const uint32_t left = job->bytes - number * BLOCKSUM_BYTES;

	block->offset = number * BLOCKSUM_BYTES;
	block->bytes = left < BLOCKSUM_BYTES ? left : BLOCKSUM_BYTES;
	for (uint32_t i = 0; i < job->copy_count; i++) {
		if (job->copies[i].bytes < block->offset + block->bytes)
			continue;
		const uint8_t *version = job->copies[i].data + block->offset;

		if (job->block_sums == NULL ||
		    job->block_sums[number] ==
			    blocksum(job->chunk, number, version, block->bytes))
			add_version(block, version);
	}
	return block->version_count > 0;
}

/* Advances to the next combination. Returns false after the last one. */
static bool choose_next(struct block *blocks, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		if (++blocks[i].chosen < blocks[i].version_count)
			return true;
		blocks[i].chosen = 0;
	}
	return false;
}

static bool try_combinations(const struct assemble *job, struct block *blocks,
			     uint32_t count, uint8_t *data)
{
	uint32_t tries = 0;

	do {
		for (const struct block *b = blocks; b < blocks + count; b++)
			memcpy(data + b->offset, b->versions[b->chosen],
			       b->bytes);
		if (job->has_right_hash(job->ctx, data, job->bytes))
			return true;
	} while (++tries < ASSEMBLE_TRIES_MAX && choose_next(blocks, count));
	return false;
}

bool assemble_chunk(const struct assemble *job, uint8_t *data)
{
	CHECK(job->bytes > 0 && job->copy_count <= ASSEMBLE_COPIES_MAX);
	const uint32_t count = (job->bytes - 1) / BLOCKSUM_BYTES + 1;
	struct block *blocks = calloc(count, sizeof(*blocks));
	bool is_whole = blocks != NULL;

	for (uint32_t i = 0; is_whole && i < count; i++)
		is_whole = find_versions(job, i, &blocks[i]);
	is_whole = is_whole && try_combinations(job, blocks, count, data);
	free(blocks);
	return is_whole;
}
