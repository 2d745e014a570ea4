/* The segment of AWS ClockBound, version 1 or 2, for programs that use its
 * client: a bound on the error of CLOCK_REALTIME (core/wallbound.h).
 *
 * The segment is written ten times a second, after a step of the wall clock,
 * and at each clockbound_update(). The file stays from one run to the next,
 * because clients keep it mapped.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_CLOCKBOUND_H
#define RAFTFS_TIMESYNCD_OUTPUT_CLOCKBOUND_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"
#include "timesyncd/net/stamps.h"

struct clockbound_host {
	void *ctx;
	/* Returns cluster time. The result is UNSYNCED while cluster time
	 * should be UTC, but UTC is lost. */
	const struct timesync_clock *(*clock)(void *ctx);
	/* The rate at which this daemon slews the wall clock, either way. */
	int64_t (*pace_ppb)(void *ctx);
	/* An optional callback that returns the clock which orders events among
	 * the nodes (core/pledge.h). If it is set, the published error bound is
	 * relative to that clock, and not to UTC. */
	struct timesync_clock (*pledged)(void *ctx, int64_t raw_ns);
};

/* A zeroed struct means that ClockBound is off. */
struct clockbound {
	struct clockbound_segment *segment; /* NULL if nothing is written */
	struct clockbound_host host;
	struct ev_loop *loop;
	const char *path;
	uint16_t version;
	int fd; /* holds the lock on the file */
	ev_timer refresh;
	ev_io breaks;
	/* The reading of the clocks at the start of the present measurement of
	 * the wall clock's rate. */
	struct stamps last;
	/* By how much the wall clock's measured rate differs from the raw
	 * clock's, either way; -1 while there is no measurement. */
	int64_t pace_ppb;
	int64_t ordered_ppb; /* host.pace_ppb() at the last write */
	/* Raw time at which the error bound was last under 1 s; at first, the
	 * time of clockbound_open(). */
	int64_t narrow_raw_ns;
	bool other_epoch; /* cluster time has a bound, but is not UTC */
	char fault[400];
};

/* Call it before the sandbox is set up. `path` is borrowed; "" turns ClockBound
 * off. A failure is logged and kept for clockbound_fault(). */
void clockbound_open(struct clockbound *clockbound, struct ev_loop *loop,
		     const char *path, uint16_t version,
		     const struct clockbound_host *host);

/* Leaves the segment with the status "unknown". */
void clockbound_close(struct clockbound *clockbound);

/* Call it when the clock or the slew has changed. */
void clockbound_update(struct clockbound *clockbound);

/* Call it before this daemon steps the wall clock, or sets a new rate.
 * host.pace_ppb() must already return the new rate. */
void clockbound_foresee(struct clockbound *clockbound, int64_t step_ns);

/* Returns a text that says why ClockBound's clients get no bound, even while
 * the clock is synchronised; "" if there is no such fault. */
const char *clockbound_fault(struct clockbound *clockbound);

#endif
