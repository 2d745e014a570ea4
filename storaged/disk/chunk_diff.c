/* Walks over the chunks of the new state, and looks each up in the old one. */
#include "storaged/disk/chunk_diff.h"

#include <string.h>

#include "storaged/core/query.h"
#include "storaged/disk/lmdbkv.h"

struct reading {
	struct lmdbkv *env; /* NULL: it is not open */
	struct kv kv;
};

struct comparison {
	struct kv *old;
	struct id_spans *ids;
	uint64_t previous; /* the chunk before, if it differed; else 0 */
};

static bool open_state(const char *path, struct reading *reading)
{
	struct lmdbkv *env;

	if (lmdbkv_open_readonly(path, &env) != RFS_ERR_OK)
		return false;
	lmdbkv_prefetch(env);
	if (lmdbkv_begin_read(env, &reading->kv) == RFS_ERR_OK)
		reading->env = env;
	else
		lmdbkv_close(env);
	return reading->env != NULL;
}

static void close_state(struct reading *reading)
{
	if (reading->env != NULL)
		lmdbkv_end_read(reading->env, &reading->kv);
	lmdbkv_close(reading->env);
}

static bool compare_chunk(void *ctx, uint64_t chunk,
			  const struct query_chunk *record)
{
	struct comparison *c = ctx;
	struct query_chunk old;
	const bool differs =
		query_chunk(c->old, chunk, &old) != RFS_ERR_OK ||
		memcmp(old.sha256, record->sha256, sizeof(old.sha256)) != 0;

	if (differs)
		id_spans_add(c->ids, c->previous ? c->previous : chunk, chunk);
	c->previous = differs ? chunk : 0;
	return true;
}

void chunk_diff_find(const char *old_path, const char *new_path,
		     struct id_spans *ids)
{
	struct reading before = {.env = NULL}, after = {.env = NULL};
	struct comparison c = {.old = &before.kv, .ids = ids};

	if (!open_state(old_path, &before) || !open_state(new_path, &after) ||
	    query_chunks(&after.kv, 0, compare_chunk, &c) != RFS_ERR_OK)
		id_spans_add_all(ids);
	close_state(&before);
	close_state(&after);
}
