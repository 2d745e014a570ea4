/* Makes volumes and snapshots, and starts and stops the threads of a pool. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session.h"
#include "common/os/log.h"
#include "services/volume/internal.h"
#include "services/volume/pool.h"
#include "common/units.h"
#include "common/value.h"

/* The cut outlasts a copy that fails, so only its loss is an error. */
static enum rfs_err finish_snapshot(struct volume_pool *pool, int64_t wait_ns,
				    struct volume *snapshot)
{
	struct volume now;
	bool is_running;

	if (snapshot->is_ready)
		return RFS_ERR_OK;
	copier_add_cut(pool, snapshot, false);
	const enum rfs_err err =
		copier_await(pool, snapshot, wait_ns, &is_running);

	if (err == RFS_ERR_CORRUPT)
		return err;
	if (!is_running &&
	    !volume_find(pool, VOLUME_KIND_SNAPSHOT, snapshot->id, &now))
		*snapshot = now;
	return RFS_ERR_OK;
}

/* Nomad restores a snapshot without asking whether it is ready. */
static enum rfs_err await_source(struct volume_pool *pool,
				 const struct volume_spec *spec,
				 int64_t wait_ns)
{
	struct volume source;

	if (spec->source_id == NULL ||
	    spec->source_kind != VOLUME_KIND_SNAPSHOT)
		return RFS_ERR_OK;
	const enum rfs_err err = volume_find(pool, VOLUME_KIND_SNAPSHOT,
					     spec->source_id, &source);

	return err ? err : finish_snapshot(pool, wait_ns, &source);
}

static enum rfs_err begin(struct volume_pool *pool,
			  const struct volume_spec *spec,
			  struct attempt *attempt)
{
	pool_clear_remains(pool, spec->kind, attempt->volume.id);
	enum rfs_err err = attempt_prepare(pool, spec, attempt);

	if (err == RFS_ERR_OK)
		err = spec->kind == VOLUME_KIND_VOLUME &&
				      spec->source_id != NULL
			      ? copier_add_volume(pool, attempt)
			      : attempt_publish(pool, attempt);
	if (err != RFS_ERR_OK)
		attempt_clean_up(pool, attempt, err);
	return err;
}

static enum rfs_err await_clone(struct volume_pool *pool,
				struct attempt *attempt, int64_t wait_ns,
				bool *is_running)
{
	*is_running = false;
	return attempt->kind == VOLUME_KIND_VOLUME
		       ? copier_await(pool, &attempt->volume, wait_ns,
				      is_running)
		       : RFS_ERR_OK;
}

static enum rfs_err find_or_make(struct volume_pool *pool,
				 const struct volume_spec *spec,
				 int64_t wait_ns, struct attempt *attempt)
{
	struct volume found;
	bool is_running;
	enum rfs_err made = await_clone(pool, attempt, 0, &is_running);
	char reason[VOLUME_REASON_BYTES];

	snprintf(reason, sizeof(reason), "%s", volume_reason());
	enum rfs_err err =
		volume_find(pool, spec->kind, attempt->volume.id, &found);

	if (err == RFS_ERR_NOENT) {
		if (made != RFS_ERR_OK && made != RFS_ERR_BUSY)
			volume_fail(made, "%s", reason);
		else if (!is_running &&
			 !(made = await_source(pool, spec, wait_ns)))
			made = begin(pool, spec, attempt);
		if (made == RFS_ERR_OK)
			made = await_clone(pool, attempt, wait_ns, &is_running);
		if (is_running)
			return RFS_ERR_OK;
		snprintf(reason, sizeof(reason), "%s", volume_reason());
		err = volume_find(pool, spec->kind, attempt->volume.id, &found);
		if (err == RFS_ERR_NOENT && made == RFS_ERR_EXIST)
			return volume_fail(made,
					   "a directory that is no volume "
					   "has its name");
		if (err != RFS_ERR_OK && made != RFS_ERR_OK)
			return volume_fail(made, "%s", reason);
	}
	if (err == RFS_ERR_OK)
		attempt->volume = found;
	return err == RFS_ERR_NOENT ? RFS_ERR_BUSY : err;
}

enum rfs_err volume_create(struct volume_pool *pool,
			   const struct volume_spec *spec, int64_t wait_ns,
			   struct volume *volume)
{
	struct attempt attempt = {.kind = spec->kind, .owner = *spec};
	const char *fault = volume_spec_fault(spec);

	if (fault != NULL || !volume_id_of_name(spec->name, attempt.volume.id))
		return volume_fail(RFS_ERR_INVALID, "%s", fault ? fault : "");
	enum rfs_err err = find_or_make(pool, spec, wait_ns, &attempt);

	if (err == RFS_ERR_OK && spec->kind == VOLUME_KIND_SNAPSHOT)
		err = finish_snapshot(pool, wait_ns, &attempt.volume);
	if (err != RFS_ERR_OK)
		return pool_explain(
			pool, volume_fail(err, "cannot make the %s \"%s\": %s",
					  layout_noun(spec->kind),
					  attempt.volume.id, volume_reason()));
	struct volume_spec spelled = *spec;
	char path[VOLUME_PATH_BYTES];

	if (spec->existing && value_path(spec->existing, path, sizeof(path)))
		spelled.existing = path;
	fault = volume_spec_conflict(&spelled, &attempt.volume);
	if (fault != NULL)
		return volume_fail(
			RFS_ERR_EXIST, "the %s \"%s\" exists with %s",
			layout_noun(spec->kind), attempt.volume.id, fault);
	*volume = attempt.volume;
	return RFS_ERR_OK;
}

/* --- the pool --- */

static enum rfs_err start_threads(struct volume_pool *pool)
{
	static void *(*const others[POOL_THREADS - POOL_COPIERS])(void *) = {
		copier_keep_alive, reaper_tend_work, reaper_empty_trash};

	pool->work->brief_fs = session_within(pool->fs, VOLUME_BRIEF_NS);
	pool->work->brief = *pool;
	pool->work->brief.fs = &pool->work->brief_fs;
	for (size_t i = 0; i < POOL_THREADS; i++, pool->work->thread_count++)
		if (pthread_create(&pool->work->threads[i], NULL,
				   i < POOL_COPIERS ? copier_run
						    : others[i - POOL_COPIERS],
				   pool) != 0)
			return volume_fail(RFS_ERR_NOMEM,
					   "cannot start a thread");
	return RFS_ERR_OK;
}

enum rfs_err volume_pool_open(const struct volume_pool_config *config,
			      struct volume_pool **opened)
{
	const char *root = config->root ? config->root : VOLUME_ROOT;
	struct pool_work *work = malloc(sizeof(*work));
	enum rfs_err err;

	if (work == NULL || sodium_init() < 0) {
		free(work);
		return volume_fail(RFS_ERR_NOMEM, "out of memory");
	}
	struct volume_pool *pool = &work->pool;

	*work = (struct pool_work){
		.pool.work = work,
		.pool.abandoned_ns = config->abandoned_ns ? config->abandoned_ns
							  : 60 * NS_PER_SEC,
		.expand_lock = PTHREAD_MUTEX_INITIALIZER,
		.source = config->source ? strdup(config->source) : NULL,
		.successor_lock = PTHREAD_MUTEX_INITIALIZER,
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.changed = PTHREAD_COND_INITIALIZER,
	};
	if (config->source != NULL && work->source == NULL)
		err = volume_fail(RFS_ERR_NOMEM, "out of memory");
	else if (root[0] != '/' ||
		 !value_path(root, pool->root, sizeof(pool->root)))
		err = volume_fail(RFS_ERR_INVALID,
				  "the root \"%.200s\" must be an absolute "
				  "path without \"..\"",
				  root);
	else if ((err = open_with_failover(config->source, &pool->fs)))
		volume_fail_cluster(err, "cannot use %s",
				    config->source ? config->source
						   : RAFTFS_CONF);
	else
		err = start_threads(pool);
	if (err != RFS_ERR_OK) {
		volume_pool_close(pool);
		return err;
	}
	*opened = pool;
	return RFS_ERR_OK;
}

static void end_threads(struct volume_pool *pool)
{
	pthread_mutex_lock(&pool->work->lock);
	pool->work->is_stopped = true;
	pthread_cond_broadcast(&pool->work->changed);
	pthread_mutex_unlock(&pool->work->lock);
}

static void open_successor(struct volume_pool *pool)
{
	const struct volume_pool_config config = {.source = pool->work->source,
						  .root = pool->root,
						  .abandoned_ns =
							  pool->abandoned_ns};

	if (volume_pool_open(&config, &pool->work->successor) != RFS_ERR_OK)
		return;
	log_warn("the cluster was replaced, or has gone back to an earlier "
		 "state; restart the containers that use its volumes");
	end_threads(pool);
}

/* An operation keeps its pool, because it knows inode numbers of that cluster.
 */
struct volume_pool *volume_pool_current(struct volume_pool *first)
{
	struct volume_pool *pool = first;

	pthread_mutex_lock(&first->work->successor_lock);
	while (pool->work->successor != NULL)
		pool = pool->work->successor;
	if (channel_has_lost_cluster(&pool->fs->shared->channel))
		open_successor(pool);
	if (pool->work->successor != NULL)
		pool = pool->work->successor;
	pthread_mutex_unlock(&first->work->successor_lock);
	return pool;
}

static void close_one(struct volume_pool *pool)
{
	end_threads(pool);
	for (size_t i = 0; i < pool->work->thread_count; i++)
		pthread_join(pool->work->threads[i], NULL);
	copier_free(pool);
	raftfs_close(pool->fs);
	free(pool->work->source);
	free(pool->work);
}

void volume_pool_close(struct volume_pool *pool)
{
	while (pool != NULL) {
		struct volume_pool *next = pool->work->successor;

		close_one(pool);
		pool = next;
	}
}
