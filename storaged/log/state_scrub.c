/* A pinned version, a worker that scans it, and when to do so again. */
#include "storaged/log/state_scrub.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

#define REST_LEAST_NS (10 * NS_PER_SEC) /* between two scans, */
#define REST_TIMES    100		/* or so many times what one took */
#define SLEEP_TIMES   3			/* during a scan */
#define SLEEP_MAX_US  5000

struct state_scrub {
	struct work work; /* first: a work is its verify */
	struct storaged *s;
	struct lmdbkv_pin pin;
	bool pinned;
	bool running;	     /* from submission until its end is told */
	atomic_bool working; /* the worker reads the file */
	atomic_bool stop;
	int64_t begun_raw_ns;
	int64_t slice_raw_ns; /* of the worker: when it last slept */
	int64_t due_raw_ns;
	int64_t last_raw_ns;
	uint64_t count;
	enum rfs_err err;
};

static bool go_on(void *ctx)
{
	struct state_scrub *v = ctx;
	int64_t worked_us = (clock_raw_ns() - v->slice_raw_ns) / NS_PER_US;

	if (worked_us > SLEEP_MAX_US)
		worked_us = SLEEP_MAX_US;
	usleep((useconds_t)worked_us * SLEEP_TIMES);
	v->slice_raw_ns = clock_raw_ns();
	return !atomic_load(&v->stop);
}

static void verify_run(struct work *work)
{
	struct state_scrub *v = (struct state_scrub *)work;

	atomic_store(&v->working, true);
	v->slice_raw_ns = clock_raw_ns();
	v->err = atomic_load(&v->stop)
			 ? RFS_ERR_BUSY
			 : lmdbscan_check(v->pin.fd, &v->pin.version, NULL,
					  go_on, v);
	atomic_store(&v->working, false);
}

static void unpin(struct state_scrub *v)
{
	if (v->pinned)
		lmdbkv_unpin(&v->pin);
	v->pinned = false;
}

static void verify_done(struct work *work)
{
	struct state_scrub *v = (struct state_scrub *)work;
	int64_t now_ns = clock_raw_ns();
	int64_t rest_ns = (now_ns - v->begun_raw_ns) * REST_TIMES;

	unpin(v);
	v->running = false;
	v->due_raw_ns =
		now_ns + (rest_ns < REST_LEAST_NS ? REST_LEAST_NS : rest_ns);
	/* One that was stopped may have read a file that was closed. */
	if (atomic_load(&v->stop))
		return;
	if (v->err == RFS_ERR_OK) {
		v->count++;
		v->last_raw_ns = now_ns;
	} else if (v->err == RFS_ERR_CORRUPT) {
		storaged_fail(v->s, v->err);
	} else {
		log_warn("state: not scanned: %s", rfs_err_text(v->err));
	}
}

void state_scrub_tick(struct state_scrub *v)
{
	if (v->running || v->s->failed || v->s->restoring ||
	    clock_raw_ns() < v->due_raw_ns)
		return;
	enum rfs_err err = lmdbkv_pin(state_env(v->s->state), &v->pin);
	if (err == RFS_ERR_CORRUPT)
		storaged_fail(v->s, err);
	if (err != RFS_ERR_OK)
		return;
	v->pinned = true;
	v->running = true;
	v->begun_raw_ns = clock_raw_ns();
	atomic_store(&v->stop, false);
	v->work = (struct work){.run = verify_run, .done = verify_done};
	work_submit(v->s->pool, &v->work);
}

void state_scrub_stop(struct state_scrub *v)
{
	if (!v || !v->running)
		return;
	atomic_store(&v->stop, true);
	while (atomic_load(&v->working))
		usleep(500);
	unpin(v);
}

uint64_t state_scrub_count(const struct state_scrub *v)
{
	return v->count;
}

int64_t state_scrub_age_ns(const struct state_scrub *v)
{
	return clock_raw_ns() - v->last_raw_ns;
}

struct state_scrub *state_scrub_new(struct storaged *s)
{
	struct state_scrub *v = calloc(1, sizeof(*v));

	if (!v)
		return NULL;
	v->s = s;
	v->count = 1;
	v->last_raw_ns = clock_raw_ns();
	v->due_raw_ns = v->last_raw_ns + REST_LEAST_NS;
	return v;
}

void state_scrub_free(struct state_scrub *v)
{
	free(v);
}
