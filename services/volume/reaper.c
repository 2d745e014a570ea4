/* The threads that remove deleted volumes, and take over from dead drivers.
 * volume_pool_close() waits for them also in an outage, so requests are brief.
 */
#include <stdlib.h>
#include <string.h>

#include "services/volume/internal.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "services/volume/pool.h"

/* Unfinished work as it was last seen. Its driver changes it regularly, so no
 * clocks of different hosts are compared. */
struct sighting {
	uint64_t ino, version;
	int64_t since_raw_ns;
};

struct sightings {
	struct sighting *list;
	size_t count;
};

static void discard_abandoned(struct volume_pool *pool, uint64_t work,
			      struct sightings *before)
{
	struct listing names;
	struct raftfs_attr attr;

	if (tree_list(pool->fs, work, &names) != RFS_ERR_OK)
		return;
	struct sightings now = {calloc(names.count + 1, sizeof(*now.list)), 0};

	for (size_t i = 0; i < names.count && now.list != NULL; i++) {
		const int64_t asked_raw_ns = clock_raw_ns();

		if (raftfs_lookup(pool->fs, work, names.entries[i].name, &attr))
			continue;
		struct sighting seen = {attr.ino, attr.version, clock_raw_ns()};

		for (size_t k = 0; k < before->count; k++)
			if (before->list[k].ino == seen.ino &&
			    before->list[k].version == seen.version)
				seen = before->list[k];
		now.list[now.count++] = seen;
		if (asked_raw_ns - seen.since_raw_ns > pool->abandoned_ns &&
		    layout_discard(pool, work, names.entries[i].name) ==
			    RFS_ERR_OK)
			log_notice("removing the abandoned work %s",
				   names.entries[i].name);
	}
	listing_free(&names);
	free(before->list);
	*before = now;
}

/* A cut moves from .work to .snapshots, so it is looked for in that order. */
static void adopt_cut(struct volume_pool *pool, const char *name,
		      const char *token)
{
	struct volume snapshot;

	if (strlen(token) <= POOL_TOKEN_CHARS)
		return;
	const enum rfs_err err = pool_find_cut(
		pool, token + POOL_TOKEN_CHARS + 1, token, &snapshot);

	if (err == RFS_ERR_OK)
		copier_add_cut(pool, &snapshot, true);
	else if (err == RFS_ERR_NOENT)
		source_snapshot_drop(pool, name, token);
}

static void adopt_cuts(struct volume_pool *pool, uint64_t work)
{
	char prefix[POOL_NAME_BYTES];
	uint64_t snapshots;

	if (layout_open(pool, POOL_SNAPSHOTS, false, &snapshots) || !snapshots)
		return;
	layout_cut_name(snapshots, "", "", prefix);
	source_snapshot_visit_unused(pool, work, prefix, adopt_cut);
}

static void empty_trash(struct volume_pool *pool)
{
	struct listing names;
	uint64_t trash;

	if (pool->work->is_stopped ||
	    layout_open(pool, POOL_TRASH, false, &trash) ||
	    tree_list(pool->fs, trash, &names))
		return;
	for (size_t i = 0; i < names.count && !pool->work->is_stopped; i++)
		if (tree_remove(pool->fs, trash, names.entries[i].name,
				&pool->work->is_stopped) != RFS_ERR_OK)
			log_info("%s in the trash is left for later: %s",
				 names.entries[i].name, volume_reason());
	listing_free(&names);
}

/* Ends early if something was discarded since the last call. */
static void rest(struct volume_pool *pool, uint64_t *discard_count)
{
	const int64_t end_raw_ns = clock_raw_ns() + pool->abandoned_ns / 2;
	int64_t left_ns;

	pthread_mutex_lock(&pool->work->lock);
	while (*discard_count == pool->work->discard_count &&
	       !pool->work->is_stopped &&
	       (left_ns = end_raw_ns - clock_raw_ns()) > 0)
		layout_wait(pool, left_ns);
	*discard_count = pool->work->discard_count;
	pthread_mutex_unlock(&pool->work->lock);
}

void *reaper_tend_work(void *ctx)
{
	struct volume_pool *pool = volume_pool_brief(ctx);
	struct sightings sightings = {.count = 0};
	uint64_t work, discard_count = 0;

	for (; !pool->work->is_stopped; rest(pool, &discard_count)) {
		if (layout_open(pool, POOL_WORK, false, &work) || !work)
			continue;
		discard_abandoned(pool, work, &sightings);
		source_snapshot_drop_unused(pool, work);
		adopt_cuts(pool, work);
	}
	free(sightings.list);
	return NULL;
}

void *reaper_empty_trash(void *ctx)
{
	struct volume_pool *pool = volume_pool_brief(ctx);
	uint64_t discard_count = 0;

	for (; !pool->work->is_stopped; rest(pool, &discard_count))
		empty_trash(pool);
	return NULL;
}
