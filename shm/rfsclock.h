/* libraftfs-clock: cluster time, as an interval, for any program.
 *
 * The interval certainly contains cluster time while the quality is SYNCED or
 * HOLDOVER. With any other quality it is unbounded, and comparisons give no
 * information. A read takes about as long as clock_gettime(2), without a system
 * call and without a lock. See rfsclock(3).
 *
 * This header needs no others of raftfs. Functions that can fail return 0 or an
 * errno value. All but rfsclock_open() and rfsclock_close() may be called from
 * any number of threads at once.
 */
#ifndef RAFTFS_SHM_RFSCLOCK_H
#define RAFTFS_SHM_RFSCLOCK_H

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct rfsclock;

enum rfsclock_quality {
	/* no error bound: use local time instead, and tell the user */
	RFSCLOCK_UNSYNCED = 0,
	/* The majority of time sources was lost. The error bound still holds,
	 * and grows. */
	RFSCLOCK_HOLDOVER = 1,
	RFSCLOCK_SYNCED = 2,
	RFSCLOCK_DISRUPTED = 3, /* this node's raw clock jumped */
};

/* Nanoseconds of cluster time; INT64_MIN..INT64_MAX when there is no bound. */
struct rfsclock_interval {
	int64_t earliest_ns;
	int64_t latest_ns;
	/* Identifies the epoch, a period during which one node's clock defines
	 * cluster time. Times of two different epochs cannot be compared
	 * exactly. */
	uint64_t epoch;
	uint32_t quality; /* enum rfsclock_quality */
	/* Counts the breaks in the clock's guarantee. When it changes,
	 * everything that relied on older readings is void. */
	uint32_t disruptions;
};

/* The clock as timesyncd has published it. The part_ fields are the components
 * of its error bound. Times are in nanoseconds. */
struct rfsclock_status {
	struct rfsclock_interval now;
	int64_t raw_ns; /* CLOCK_MONOTONIC_RAW of `now` */
	int64_t age_ns; /* time since the sample was published */
	int64_t offset_ns; /* cluster minus raw */
	int64_t bound_ns;  /* half the interval's width at publication */
	/* The rate at which the error bound has grown since it was published.
	 */
	uint32_t growth_ppb;
	int32_t drift_ppb;
	int64_t part_delay_ns;
	int64_t part_dispersion_ns;
	int64_t part_drift_ns;
	int64_t part_unslewed_ns;
	/* The page's generation, which changes with each start of timesyncd. */
	uint64_t generation;
	/* How much of the interval's error comes from reading the processor's
	 * time stamp counter; -1 if readings use CLOCK_MONOTONIC_RAW. */
	int64_t tsc_error_ns;
};

/* Opens the clock. `path` is <run_dir>/clock.page of the node. Errors: ENOENT
 * if no timesyncd has run yet; EPROTO if the file is not a clock page of this
 * version; EACCES; ENOMEM. */
int rfsclock_open(const char *path, struct rfsclock **clock);
void rfsclock_close(struct rfsclock *clock); /* may be NULL */

/* Reads the present cluster time. Returns EAGAIN if timesyncd stopped in the
 * middle of an update and no earlier sample is known; *now is then unbounded,
 * as for UNSYNCED. If the clock's file was replaced, or was not written for 3
 * s, this call opens its path again, at most ten times a second. */
int rfsclock_now(struct rfsclock *clock, struct rfsclock_interval *now);

/* Sets whether rfsclock_now() may read the processor's time stamp counter. By
 * default it does, if this process is allowed to and timesyncd publishes the
 * parameters. Returns ENOTSUP if this process is not allowed to read the
 * counter. */
int rfsclock_use_tsc(struct rfsclock *clock, bool use);

/* Whether ts is certainly past, or certainly not reached yet. Both are false if
 * the clock cannot tell. */
bool rfsclock_after(struct rfsclock *clock, int64_t ts_ns);  /* ts < now */
bool rfsclock_before(struct rfsclock *clock, int64_t ts_ns); /* now < ts */

/* Sleeps until ts_ns is certainly past. Returns ETIMEDOUT after timeout_ns,
 * also if the clock never becomes usable. The timeout runs on
 * CLOCK_MONOTONIC_RAW; a negative value means none. */
int rfsclock_wait_until_past(struct rfsclock *clock, int64_t ts_ns,
			     int64_t timeout_ns);

/* Fills *status. Returns EAGAIN if timesyncd stopped in the middle of an update
 * and no earlier sample is known. */
int rfsclock_status(struct rfsclock *clock, struct rfsclock_status *status);

/* Like rfsclock_now(), but slower, and gives the narrowest interval that
 * certainly contains cluster time. The middle of this interval is not an
 * estimate of the time, and may go back between calls. */
int rfsclock_ends(struct rfsclock *clock, struct rfsclock_interval *now);

/* As rfsclock_now(), but slower, and the interval contains UTC. The quality is
 * UNSYNCED if there is no external reference, and while cluster time does not
 * follow the reference. */
int rfsclock_utc(struct rfsclock *clock, struct rfsclock_interval *now);

/* Like rfsclock_now(), but slower, and reads the timeline: the cluster's
 * internal time scale. The timeline orders events among the cluster's hosts,
 * and the error of an external time reference does not widen its interval. Its
 * values are not dates, so compare them only with each other. The quality is
 * UNSYNCED while this host hears no majority of the nodes. */
int rfsclock_timeline(struct rfsclock *clock, struct rfsclock_interval *now);

/* As rfsclock_wait_until_past(), for a value of rfsclock_timeline(). */
int rfsclock_timeline_wait_until_past(struct rfsclock *clock, int64_t ts_ns,
				      int64_t timeout_ns);

#ifdef __cplusplus
}
#endif

#endif
