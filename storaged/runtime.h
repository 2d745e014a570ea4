/* The surroundings that nearly every module of storaged needs: the loop, the
 * configuration, the pages, and a way to fail.
 *
 * Everything else comes to a module in its own `struct X_deps`. X_new() copies
 * that struct; a module without state borrows it until its work is done. The
 * modules that it names must live longer. A module reports to those above it
 * through callbacks.
 *
 * Everything runs on the loop's thread unless a header says otherwise.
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

/* The general time limit of storaged for an attempt at anything. */
#define STORAGED_PATIENCE_NS (12 * INT64_C(1000000000))

struct runtime {
	struct ev_loop *loop;
	const struct config *config; /* a reload changes it in place */
	/* The supervisor replaces a page at any time, so these point to the
	 * variables that hold the current pages. Those variables may be
	 * NULL. */
	const struct conspage *const *cons;
	const struct clockpage *const *clock;
	/* the cluster's lineage, as clients are told it */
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

/* These return false if the page does not exist, or cannot be read because its
 * writer is gone. */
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

/* Returns true if commits are late, but the majority makes progress (U-11). */
static inline bool runtime_is_catching_up(const struct runtime *rt)
{
	struct cons_sample cons;

	return runtime_read_cons(rt, &cons) && cons.catching_up;
}

/* On the leader, returns the stamp that an entry would get now. On other nodes,
 * returns last_ts_ns, the stamp of the last entry. */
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
