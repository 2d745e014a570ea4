/* What nearly every module of storaged needs: the event loop, the
 * configuration, the shared-memory pages of raftd and timesyncd, and a way to
 * report a fatal error.
 *
 * A module X gets everything else in its own `struct X_deps`. X_new() copies
 * that struct; a module without state borrows it until its work is done. The
 * modules that the struct names must outlive X. A module reports to higher
 * layers through callbacks.
 *
 * Everything runs on the event loop's thread unless a header says otherwise.
 */
#ifndef RAFTFS_STORAGED_RUNTIME_H
#define RAFTFS_STORAGED_RUNTIME_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/os/clock.h"
#include "common/config/config.h"
#include "shm/clockpage.h"
#include "shm/conspage.h"

/* How long storaged waits for one attempt of an operation that has no time
 * limit of its own. */
#define STORAGED_PATIENCE_NS (12 * INT64_C(1000000000))

struct runtime {
	struct ev_loop *loop;
	const struct config *config; /* a reload changes it in place */
	/* The shared-memory pages that raftd (`cons`) and timesyncd (`clock`)
	 * write. The supervisor may replace a page at any time, so these point
	 * to the variables that hold the current pages. Those variables may be
	 * NULL. */
	const struct conspage *const *cons;
	const struct clockpage *const *clock;
	/* points to the random number that identifies the cluster to clients */
	const uint64_t *lineage;
	const bool *failed; /* runtime_fail() was called */
	void (*on_fail)(void *ctx, enum rfs_err why);
	void *ctx;
};

/* Call it when the state cannot be used any more. The loop stops, and the
 * supervisor restarts storaged. The next start rebuilds the state. */
static inline void runtime_fail(const struct runtime *rt, enum rfs_err why)
{
	rt->on_fail(rt->ctx, why);
}

static inline uint32_t runtime_self(const struct runtime *rt)
{
	return config_self(rt->config)->id;
}

/* These read the shared-memory page of raftd (cons) or of timesyncd (clock).
 * They return false if the page does not exist, or if its writer is gone. */
static inline bool runtime_read_cons(const struct runtime *rt,
				     struct cons_sample *sample)
{
	return *rt->cons && conspage_read(*rt->cons, sample) == RFS_ERR_OK;
}

static inline bool runtime_read_clock(const struct runtime *rt,
				      struct clock_sample *sample)
{
	return *rt->clock && clockpage_read(*rt->clock, sample) == RFS_ERR_OK;
}

/* Returns the leader's id from the consensus page, or 0 if it is unknown.
 * `term` may be NULL. */
static inline uint32_t runtime_leader(const struct runtime *rt, uint64_t *term)
{
	struct cons_sample cons;

	if (!runtime_read_cons(rt, &cons))
		return 0;
	if (term)
		*term = cons.term;
	return cons.leader;
}

/* Returns true if raftd reports that commits are slow only because a majority
 * of the nodes is catching up with the log (rule U-11). */
static inline bool runtime_is_catching_up(const struct runtime *rt)
{
	struct cons_sample cons;

	return runtime_read_cons(rt, &cons) && cons.catching_up;
}

/* On the leader, returns the timestamp that a log entry would get now. On other
 * nodes, returns last_ts_ns, which must be the timestamp of the last entry. */
static inline int64_t runtime_log_now_ns(const struct runtime *rt,
					 int64_t last_ts_ns)
{
	struct cons_sample cons;

	if (!runtime_read_cons(rt, &cons) || cons.role != CONSPAGE_LEADER ||
	    cons.epoch == 0)
		return last_ts_ns;
	const int64_t now_ns =
		cons.epoch_ts_ns + (clock_raw_ns() - cons.epoch_raw_ns);

	return now_ns > last_ts_ns ? now_ns : last_ts_ns;
}

#endif
