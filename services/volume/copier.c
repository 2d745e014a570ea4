/* The queue of copies, and the threads that work on it.
 *
 *	queued -> running -> removed
 *	             |
 *	           failed -> a volume: removed when its error is fetched
 *	                  -> a snapshot: running again, after a pause
 *
 * Each waiting copy has a snapshot of the cluster, whose limit bounds the
 * queue. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "services/volume/internal.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

enum copy_stage {
	COPY_QUEUED,
	COPY_RUNNING,
	COPY_FAILED,
};

/* All but is_stopped is under pool->work->lock. */
struct copy_job {
	struct copy_job *prev, *next;
	struct volume volume;
	struct attempt attempt; /* dir is 0 while it has no attempt */
	enum copy_stage stage;
	bool yields;
	atomic_bool is_stopped;
	int64_t touched_raw_ns;
	/* After a failure: */
	enum rfs_err err;
	char reason[VOLUME_REASON_BYTES];
	int64_t pause_ns, due_raw_ns;
};

static bool is_of_cut(const struct copy_job *job)
{
	return job->volume.record.cut[0] != '\0';
}

static struct copy_job *find_job(const struct volume_pool *pool,
				 const struct volume *volume)
{
	struct copy_job *job = pool->work->jobs;

	while (job != NULL &&
	       (strcmp(job->volume.id, volume->id) != 0 ||
		strcmp(job->volume.record.cut, volume->record.cut) != 0))
		job = job->next;
	return job;
}

static void remove_job(struct volume_pool *pool, struct copy_job *job)
{
	DL_DELETE(pool->work->jobs, job);
	free(job);
}

/* --- callers --- */

static enum rfs_err add_job(struct volume_pool *pool,
			    const struct attempt *attempt, bool yields)
{
	enum rfs_err err = RFS_ERR_OK;

	pthread_mutex_lock(&pool->work->lock);
	struct copy_job *job = find_job(pool, &attempt->volume);

	if (job != NULL) {
		job->yields &= yields;
		err = volume_fail(RFS_ERR_BUSY,
				  "it is being copied: ask again");
	} else if ((job = malloc(sizeof(*job))) != NULL) {
		*job = (struct copy_job){.volume = attempt->volume,
					 .attempt = *attempt,
					 .yields = yields,
					 .touched_raw_ns = clock_raw_ns()};
		DL_APPEND(pool->work->jobs, job);
		pthread_cond_broadcast(&pool->work->changed);
	} else {
		err = volume_fail(RFS_ERR_NOMEM, "out of memory");
	}
	pthread_mutex_unlock(&pool->work->lock);
	return err;
}

enum rfs_err copier_add_volume(struct volume_pool *pool,
			       const struct attempt *attempt)
{
	return add_job(pool, attempt, false);
}

/* Without memory, the reaper finds the cut later. */
void copier_add_cut(struct volume_pool *pool, const struct volume *snapshot,
		    bool yields)
{
	(void)add_job(pool, &(struct attempt){.volume = *snapshot}, yields);
}

enum rfs_err copier_await(struct volume_pool *pool, struct volume *volume,
			  int64_t wait_ns, bool *is_running)
{
	const int64_t end_raw_ns = units_add_sat(clock_raw_ns(), wait_ns);
	enum rfs_err err = RFS_ERR_OK;
	struct copy_job *job;

	pthread_mutex_lock(&pool->work->lock);
	while ((job = find_job(pool, volume)) != NULL &&
	       job->stage != COPY_FAILED && clock_raw_ns() < end_raw_ns)
		layout_wait(pool, 50 * NS_PER_MS);
	*is_running = job != NULL && job->stage != COPY_FAILED;
	if (*is_running) {
		*volume = job->volume;
	} else if (job != NULL) {
		err = volume_fail(job->err, "%s", job->reason);
		if (!is_of_cut(job))
			remove_job(pool, job);
	}
	pthread_mutex_unlock(&pool->work->lock);
	return err;
}

void copier_free(struct volume_pool *pool)
{
	while (pool->work->jobs != NULL)
		remove_job(pool, pool->work->jobs);
}

/* --- copying --- */

static bool is_discarded(struct volume_pool *pool,
			 const struct attempt *attempt)
{
	struct raftfs_attr attr;

	return raftfs_lookup(pool->fs, attempt->work, attempt->name, &attr) ==
	       RFS_ERR_NOENT;
}

static enum rfs_err copy_and_publish(struct volume_pool *pool,
				     const struct attempt *attempt,
				     const atomic_bool *is_stopped)
{
	const enum rfs_err err =
		tree_copy(pool->fs, attempt->from, attempt->data, is_stopped);

	if (err == RFS_ERR_OK)
		return attempt_publish(pool, attempt);
	if (is_discarded(pool, attempt))
		return volume_fail(RFS_ERR_BUSY, "it was deleted meanwhile");
	return volume_fail(err == RFS_ERR_DQUOT && attempt->volume.bytes &&
					   attempt->kind == VOLUME_KIND_VOLUME
				   ? RFS_ERR_RANGE
				   : err,
			   "cannot copy its source: %s", volume_reason());
}

/* The caller does not have pool->work->lock. */
static enum rfs_err run_job(struct volume_pool *pool, struct copy_job *job,
			    bool yields)
{
	struct attempt attempt = {.kind = VOLUME_KIND_SNAPSHOT,
				  .volume = job->volume};
	enum rfs_err err = RFS_ERR_OK;

	if (is_of_cut(job)) {
		err = attempt_resume(pool, yields, &attempt);
		pthread_mutex_lock(&pool->work->lock);
		job->attempt = attempt;
		job->is_stopped = pool->work->is_stopped;
		job->touched_raw_ns = clock_raw_ns();
		pthread_mutex_unlock(&pool->work->lock);
	}
	if (err == RFS_ERR_OK)
		err = copy_and_publish(pool, &job->attempt, &job->is_stopped);
	if (err == RFS_ERR_OK || !pool->work->is_stopped)
		attempt_clean_up(pool, &job->attempt, err);
	return err == RFS_ERR_EXIST && is_of_cut(job) ? RFS_ERR_OK : err;
}

static void note_failure(const struct volume_pool *pool, struct copy_job *job,
			 enum rfs_err err)
{
	const int64_t most_ns = 5 * pool->abandoned_ns;

	job->stage = COPY_FAILED;
	job->err = err;
	snprintf(job->reason, sizeof(job->reason), "%s", volume_reason());
	job->pause_ns =
		MIN(2 * job->pause_ns + pool->abandoned_ns / 30, most_ns);
	job->due_raw_ns =
		clock_raw_ns() + (is_of_cut(job) ? job->pause_ns : 2 * most_ns);
	if (is_of_cut(job) && err != RFS_ERR_BUSY && !pool->work->is_stopped)
		log_warn("the snapshot \"%s\" is not ready, and its copy will "
			 "be repeated: %s",
			 job->volume.id, job->reason);
}

/* It also forgets the errors that nobody has fetched in time. */
static struct copy_job *next_job(struct volume_pool *pool)
{
	const int64_t now_raw_ns = clock_raw_ns();
	struct copy_job *job, *next;

	DL_FOREACH_SAFE (pool->work->jobs, job, next) {
		if (job->stage == COPY_RUNNING || now_raw_ns < job->due_raw_ns)
			continue;
		if (job->stage == COPY_QUEUED || is_of_cut(job))
			return job;
		remove_job(pool, job);
	}
	return NULL;
}

static void wait_for_work(struct volume_pool *pool)
{
	if (pool->work->jobs == NULL)
		pthread_cond_wait(&pool->work->changed, &pool->work->lock);
	else
		layout_wait(pool, pool->abandoned_ns / 60);
}

void *copier_run(void *ctx)
{
	struct volume_pool *pool = ctx;

	pthread_mutex_lock(&pool->work->lock);
	while (!pool->work->is_stopped) {
		struct copy_job *job = next_job(pool);

		if (job == NULL) {
			wait_for_work(pool);
			continue;
		}
		const bool yields = job->yields;

		job->stage = COPY_RUNNING;
		pthread_mutex_unlock(&pool->work->lock);
		const enum rfs_err err = run_job(pool, job, yields);

		pthread_mutex_lock(&pool->work->lock);
		job->attempt.dir = 0;
		if (err != RFS_ERR_OK)
			note_failure(pool, job, err);
		else if (yields && !job->yields)
			job->stage =
				COPY_QUEUED; /* A caller waits for it now. */
		else
			remove_job(pool, job);
		pthread_cond_broadcast(&pool->work->changed);
	}
	pthread_mutex_unlock(&pool->work->lock);
	return NULL;
}

/* --- signs of life --- */

/* It gives pool->work->lock up meanwhile, so the job may end. */
static void touch_attempt(struct volume_pool *pool, struct copy_job *job)
{
	const struct attempt attempt = job->attempt;
	struct raftfs_attr attr = {.ino = 0};

	job->touched_raw_ns = clock_raw_ns();
	pthread_mutex_unlock(&pool->work->lock);
	const bool is_gone = is_discarded(pool, &attempt);

	if (!is_gone)
		(void)!raftfs_setattr(pool->fs, TREE_ROOT_USER, attempt.dir,
				      &attr, RAFTFS_SET_MTIME_NOW, &attr);
	pthread_mutex_lock(&pool->work->lock);
	for (job = pool->work->jobs; job != NULL && is_gone; job = job->next)
		if (job->attempt.dir == attempt.dir)
			job->is_stopped = true;
}

/* Shows the reapers that the work goes on, and stops it if it was discarded. */
void *copier_keep_alive(void *ctx)
{
	struct volume_pool *pool = ctx;
	struct copy_job *job;

	pthread_mutex_lock(&pool->work->lock);
	while (!pool->work->is_stopped) {
		const int64_t old_raw_ns =
			clock_raw_ns() - pool->abandoned_ns / 6;

		job = pool->work->jobs;
		while (job && (job->attempt.dir == 0 ||
			       job->touched_raw_ns > old_raw_ns))
			job = job->next;
		if (job != NULL)
			touch_attempt(pool, job);
		else
			wait_for_work(pool);
	}
	for (job = pool->work->jobs; job != NULL; job = job->next)
		job->is_stopped = true;
	pthread_mutex_unlock(&pool->work->lock);
	return NULL;
}
