/* common/os/work.h without threads. A job runs at one instant, after a random
 * time, and its done() follows after another. So jobs overtake each other, and
 * the loop acts before, between and after the two. */
#include <stdlib.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/work.h"
#include "storaged/storaged.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/mishaps.h"
#include "tests/sim/daemon/replace.h"

#define HUNG_POLL_SEC 0.5

struct job {
	struct job *prev, *next;
	struct work_pool *pool;
	struct work *work;
	ev_timer timer;
	bool has_run;
};

struct work_pool {
	struct task *task;
	struct job *jobs;
	struct work_pool *detour; /* or NULL */
	bool drained;
};

REPLACE(work_pool_new, make_pool);
REPLACE(work_pool_drain, drain_pool);
REPLACE(work_pool_free, free_pool);
REPLACE(work_pool_divert, divert_pool);
REPLACE(work_submit, submit_job);

static void wait_for_disk(struct job *job)
{
	struct task *task = job->pool->task;
	const int64_t mean_ns =
		(task->world->profile.disk_ns + task->node->disk.slow_ns) / 2 +
		daemon_of(task->node)->volume.slow_ns;

	ev_timer_set(&job->timer,
		     (double)world_exponential(task->world, mean_ns) / 1e9, 0.);
	ev_timer_start(task->loop, &job->timer);
}

static void end_job(struct work_pool *pool, struct job *job)
{
	struct work *work = job->work;

	if (!job->has_run)
		work->run(work);
	ev_timer_stop(pool->task->loop, &job->timer);
	DL_DELETE(pool->jobs, job);
	free(job);
	work->done(work);
}

/* A disk for chunks that hangs holds its probe, and all threads of its pool. */
static bool hangs(const struct job *job)
{
	const struct daemon *daemon = daemon_of(job->pool->task->node);

	return daemon->second_disk.fault == SECOND_DISK_HANGS &&
	       (job->pool == daemon->storaged->pool ||
		(void *)job->work == daemon->storaged->chunk_disk);
}

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct job *job = timer->data;

	(void)events;
	if (hangs(job)) {
		ev_timer_set(timer, HUNG_POLL_SEC, 0.);
		ev_timer_start(loop, timer);
		return;
	}
	if (job->has_run) {
		end_job(job->pool, job);
		return;
	}
	job->has_run = true;
	mishaps_at_job(job->pool->task->node, job->work->run);
	job->work->run(job->work);
	wait_for_disk(job);
}

struct work_pool *make_pool(struct ev_loop *loop, unsigned int threads)
{
	struct work_pool *pool = calloc(1, sizeof(*pool));

	(void)threads;
	CHECK(pool);
	pool->task = evloop_task(loop);
	return pool;
}

void drain_pool(struct work_pool *pool)
{
	if (!pool)
		return;
	pool->drained = true;
	while (pool->jobs)
		end_job(pool, pool->jobs);
}

void free_pool(struct work_pool *pool)
{
	drain_pool(pool);
	free(pool);
}

void divert_pool(struct work_pool *pool, struct work_pool *other)
{
	pool->detour = other;
}

void submit_job(struct work_pool *pool, struct work *work)
{
	struct job *job = calloc(1, sizeof(*job));

	CHECK(job);
	if (!pool->drained && pool->detour)
		pool = pool->detour;
	job->pool = pool;
	job->work = work;
	ev_init(&job->timer, on_timer);
	job->timer.data = job;
	DL_APPEND(pool->jobs, job);
	if (pool->drained)
		end_job(pool, job);
	else
		wait_for_disk(job);
}
