/* Sits between storaged and its chunk files. */
#include "tests/sim/daemon/chunk_cache.h"

#include <stdlib.h>

#include "common/check.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/replace.h"

struct cached {
	struct table_link link;
	uint64_t id;
	bool is_known, is_here;
	uint64_t open_count; /* when is_here was read */
};

static uint64_t open_count; /* of chunks_open(), also by the checks */

REPLACE(chunks_open, open_and_count);
REPLACE(chunks_put, put_chunks);
REPLACE(chunks_stage, stage_chunk);
REPLACE(chunks_seal, seal_chunks);
REPLACE(chunks_delete, delete_chunk);
REPLACE(chunks_has, has_chunk);
ORIGINAL(chunks_open, real_chunks_open);
ORIGINAL(chunks_put, real_chunks_put);
ORIGINAL(chunks_stage, real_chunks_stage);
ORIGINAL(chunks_seal, real_chunks_seal);
ORIGINAL(chunks_delete, real_chunks_delete);
ORIGINAL(chunks_has, real_chunks_has);

static struct table *own_ids(void)
{
	return &daemon_of(task_current()->node)->volume.chunks.ids;
}

static void note_change(struct table *ids, uint64_t id)
{
	struct cached *cached = table_find(ids, id);

	if (!cached) {
		cached = calloc(1, sizeof(*cached));
		CHECK(cached);
		cached->id = id;
		CHECK(table_add(ids, cached, &cached->link, &cached->id));
	}
	cached->is_known = false;
}

static bool is_here(struct cached *cached, struct chunks *chunks)
{
	if (!cached->is_known || cached->open_count != open_count)
		cached->is_here = real_chunks_has(chunks, cached->id);
	cached->is_known = true;
	cached->open_count = open_count;
	return cached->is_here;
}

/* Opening names the chunks that a crash has left in blanks. */
enum rfs_err open_and_count(const char *dir, struct chunks **out)
{
	open_count++;
	return real_chunks_open(dir, out);
}

void put_chunks(struct chunks *chunks, struct chunk_put *const *puts,
		uint32_t count)
{
	real_chunks_put(chunks, puts, count);
	for (uint32_t i = 0; i < count; i++)
		note_change(own_ids(), puts[i]->id);
}

void stage_chunk(struct chunks *chunks, struct chunk_bundle **bundle,
		 struct chunk_put *put)
{
	real_chunks_stage(chunks, bundle, put);
	note_change(own_ids(), put->id);
}

void seal_chunks(struct chunks *chunks, struct chunk_bundle *bundle)
{
	real_chunks_seal(chunks, bundle);
	chunk_cache_forget(&daemon_of(task_current()->node)->volume.chunks);
}

void delete_chunk(struct chunks *chunks, uint64_t id)
{
	real_chunks_delete(chunks, id);
	note_change(own_ids(), id);
}

bool has_chunk(struct chunks *chunks, uint64_t id)
{
	struct cached *cached = table_find(own_ids(), id);

	return cached && !chunks_are_out(chunks) && is_here(cached, chunks);
}

void chunk_cache_plant(struct chunk_cache *cache, struct chunks *chunks,
		       struct chunk_put *put)
{
	real_chunks_put(chunks, &put, 1);
	note_change(&cache->ids, put->id);
}

void chunk_cache_forget(struct chunk_cache *cache)
{
	struct cached *cached;

	table_for_each (&cache->ids, cached)
		cached->is_known = false;
}

void chunk_cache_each(struct chunk_cache *cache, struct chunks *chunks,
		      void (*call)(void *ctx, uint64_t id), void *ctx)
{
	struct cached *cached;

	table_for_each (&cache->ids, cached)
		if (is_here(cached, chunks))
			call(ctx, cached->id);
}
