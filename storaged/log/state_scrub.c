/* Pins a version of the state, scans it on a worker, and plans the next
 * scan. */
#include "storaged/log/state_scrub.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/sectors.h"
#include "common/os/work.h"
#include "common/units.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/lmdbcheck.h"
#include "storaged/disk/replay.h"
#include "storaged/disk/state.h"

#define REST_LEAST_NS	    (10 * NS_PER_SEC) /* between two scans, */
#define REST_TIMES	    100 /* or so many times what one took */
#define SLEEP_TIMES	    3	/* during a scan */
#define SLEEP_MAX_US	    5000
#define CHECKPOINT_FIRST_NS (600 * NS_PER_SEC)
#define CHECKPOINT_EVERY_NS (24 * 3600 * NS_PER_SEC)

struct state_scrub {
	struct work work; /* first: a work is its verify */
	struct state_scrub_deps deps;
	struct lmdbkv_pin pin;
	bool pinned;
	struct lmdbcheck *check; /* the worker closes it */
	bool running;		 /* from submission until its end is told */
	atomic_bool working;	 /* the worker reads the file */
	atomic_bool stop;
	int64_t begun_raw_ns;
	int64_t slice_raw_ns; /* of the worker: when it last slept */
	int64_t due_raw_ns;
	int64_t last_raw_ns;
	uint64_t count;
	enum rfs_err err;

	bool is_hurried;  /* the next scan */
	bool is_awaited;  /* the running one */
	bool is_repeated; /* the running one, without a rest */
	int64_t checkpoint_due_raw_ns;
	uint64_t checkpoint_index; /* 0: this scan does not read it */
	struct snapshot_meta base;
	enum rfs_err checkpoint_err;
};

static bool go_on(void *ctx)
{
	struct state_scrub *scrub = ctx;
	int64_t worked_us = (clock_raw_ns() - scrub->slice_raw_ns) / NS_PER_US;

	if (worked_us > SLEEP_MAX_US)
		worked_us = SLEEP_MAX_US;
	if (!scrub->is_awaited)
		usleep((useconds_t)worked_us * SLEEP_TIMES);
	scrub->slice_raw_ns = clock_raw_ns();
	return !atomic_load(&scrub->stop);
}

static enum rfs_err verify_checkpoint(const struct state_scrub *scrub)
{
	struct snapshots *snapshots = scrub->deps.snapshots;

	if (changefile_has_bad_note(snapshots_dir_fd(snapshots),
				    scrub->base.index, scrub->checkpoint_index))
		return RFS_ERR_CORRUPT;
	return replay_verify(snapshots, &scrub->base, scrub->checkpoint_index,
			     &scrub->stop);
}

static void scrub_run(struct work *work)
{
	struct state_scrub *scrub = (struct state_scrub *)work;

	atomic_store(&scrub->working, true);
	if (scrub->checkpoint_index > 0 && !atomic_load(&scrub->stop)) {
		scrub->checkpoint_err = verify_checkpoint(scrub);
		/* Otherwise the cache may have the last sound copy. */
		if (scrub->checkpoint_err == RFS_ERR_OK)
			sectors_drop_cache(scrub->pin.fd);
	}
	scrub->slice_raw_ns = clock_raw_ns();
	scrub->err = atomic_load(&scrub->stop)
			     ? RFS_ERR_BUSY
			     : lmdbcheck_run(scrub->check, go_on, scrub);
	atomic_store(&scrub->working, false);
	lmdbcheck_close(scrub->check);
	scrub->check = NULL;
}

static void unpin(struct state_scrub *scrub)
{
	if (scrub->pinned)
		lmdbkv_unpin(&scrub->pin);
	scrub->pinned = false;
}

/* A new base removes the files that the worker was reading. */
static void judge_checkpoint(struct state_scrub *scrub, int64_t now_ns)
{
	struct snapshot_meta base;

	if (scrub->checkpoint_index == 0 ||
	    scrub->checkpoint_err == RFS_ERR_NOMEM)
		return;
	scrub->checkpoint_due_raw_ns = now_ns + CHECKPOINT_EVERY_NS;
	if (scrub->checkpoint_err == RFS_ERR_OK)
		state_discard_old(scrub->deps.state);
	if (scrub->checkpoint_err == RFS_ERR_OK ||
	    (snapshots_newest(scrub->deps.snapshots, &base) == RFS_ERR_OK &&
	     base.index > scrub->base.index))
		return;
	log_warn("checkpoint: it is damaged (%s); writing a new base",
		 rfs_err_text(scrub->checkpoint_err));
	checkpoint_replace(scrub->deps.checkpoint);
}

static void scrub_done(struct work *work)
{
	struct state_scrub *scrub = (struct state_scrub *)work;
	int64_t now_ns = clock_raw_ns();
	int64_t rest_ns = (now_ns - scrub->begun_raw_ns) * REST_TIMES;

	unpin(scrub);
	scrub->due_raw_ns =
		now_ns + (scrub->is_repeated ? 0 : MAX(rest_ns, REST_LEAST_NS));
	scrub->running = scrub->is_awaited = scrub->is_repeated = false;
	/* One that was stopped may have read a file that was closed. */
	if (atomic_load(&scrub->stop))
		return;
	if (scrub->err == RFS_ERR_OK) {
		scrub->count++;
		scrub->last_raw_ns = now_ns;
		judge_checkpoint(scrub, now_ns);
	} else {
		runtime_fail(scrub->deps.rt, RFS_ERR_CORRUPT);
	}
}

static void plan_checkpoint(struct state_scrub *scrub)
{
	const struct deltas *deltas = state_deltas(scrub->deps.state);
	const bool is_due = scrub->is_hurried ||
			    scrub->begun_raw_ns >= scrub->checkpoint_due_raw_ns;

	scrub->is_awaited = scrub->is_hurried;
	scrub->is_hurried = false;
	scrub->base = *deltas_base(deltas);
	scrub->checkpoint_index = is_due ? deltas_checkpoint(deltas)->index : 0;
}

void state_scrub_hurry(struct state_scrub *scrub)
{
	scrub->is_hurried = true;
	raftd_link_scrub(scrub->deps.raftd_link);
	state_scrub_tick(scrub);
}

bool state_scrub_is_working(const struct state_scrub *scrub)
{
	return scrub->is_hurried || scrub->is_awaited ||
	       raftd_link_is_scrubbing(scrub->deps.raftd_link) ||
	       checkpoint_is_repairing(scrub->deps.checkpoint);
}

static enum rfs_err pin_and_open(struct state_scrub *scrub)
{
	struct state *state = scrub->deps.state;
	enum rfs_err err = lmdbkv_pin(state_env(state), &scrub->pin);

	if (err != RFS_ERR_OK)
		return err;
	err = lmdbcheck_open(state_path(state), &scrub->check);
	if (err != RFS_ERR_OK)
		lmdbkv_unpin(&scrub->pin);
	/* This process has written the file, so LMDB must know it. */
	return err == RFS_ERR_NOTSUP ? RFS_ERR_CORRUPT : err;
}

void state_scrub_tick(struct state_scrub *scrub)
{
	if (scrub->running || *scrub->deps.rt->failed ||
	    *scrub->deps.restoring ||
	    (!scrub->is_hurried && clock_raw_ns() < scrub->due_raw_ns))
		return;
	const enum rfs_err err = pin_and_open(scrub);

	if (err == RFS_ERR_CORRUPT)
		runtime_fail(scrub->deps.rt, err);
	if (err != RFS_ERR_OK)
		return;
	scrub->pinned = true;
	scrub->running = true;
	scrub->begun_raw_ns = clock_raw_ns();
	plan_checkpoint(scrub);
	atomic_store(&scrub->stop, false);
	scrub->work = (struct work){.run = scrub_run, .done = scrub_done};
	work_submit(scrub->deps.pool, &scrub->work);
}

void state_scrub_stop(struct state_scrub *scrub)
{
	if (!scrub || !scrub->running)
		return;
	atomic_store(&scrub->stop, true);
	while (atomic_load(&scrub->working))
		usleep(500);
	unpin(scrub);
}

void state_scrub_restart(struct state_scrub *scrub)
{
	if (!scrub || !scrub->pinned)
		return;
	scrub->is_repeated = true;
	scrub->is_hurried |= scrub->is_awaited;
	state_scrub_stop(scrub);
}

uint64_t state_scrub_count(const struct state_scrub *scrub)
{
	return scrub->count;
}

int64_t state_scrub_age_ns(const struct state_scrub *scrub)
{
	return clock_raw_ns() - scrub->last_raw_ns;
}

struct state_scrub *state_scrub_new(const struct state_scrub_deps *deps)
{
	struct state_scrub *scrub = calloc(1, sizeof(*scrub));

	if (!scrub)
		return NULL;
	scrub->deps = *deps;
	scrub->count = state_was_scanned(deps->state);
	scrub->last_raw_ns = clock_raw_ns();
	scrub->due_raw_ns = scrub->last_raw_ns + REST_LEAST_NS;
	scrub->checkpoint_due_raw_ns = scrub->last_raw_ns + CHECKPOINT_FIRST_NS;
	return scrub;
}

void state_scrub_free(struct state_scrub *scrub)
{
	if (scrub)
		lmdbcheck_close(scrub->check);
	free(scrub);
}
