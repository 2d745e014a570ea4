/* The clock page: cluster time, shared with every process of the node.
 *
 * timesyncd is the only writer; any number of processes read, without locks and
 * without ever delaying the writer (seqlock: odd seq = update under way).
 *
 * Model (RFC 5905 terms).  For a local CLOCK_MONOTONIC_RAW reading t >= asof:
 *
 *	cluster(t) = t + offset_ns + drift_ppb * (t - asof_ns) / 1e9
 *	|cluster(t) - true(t)| <= bound_ns + growth_ppb * (t - asof_ns) / 1e9
 *
 * where true(t) is the timeline of `epoch`, carried by the raw clock of the
 * Raft leader of that term. Sign: offset_ns > 0 means the cluster is ahead of
 * this node's raw clock. From void_after_ns on, and while quality is UNSYNCED
 * or DISRUPTED, there is no bound. There is also no bound if the machine was
 * suspended since slept_ns: raw stood still meanwhile. The same holds after a
 * migration, when VMClock's marker is no longer vm_marker. Layout:
 * raftfs-clockpage(5).
 */
#ifndef RAFTFS_SHM_CLOCKPAGE_H
#define RAFTFS_SHM_CLOCKPAGE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/interval.h"
#include "shm/page.h"

#define CLOCKPAGE_MAGIC     0x52465343u /* "RFSC" */
#define CLOCKPAGE_VERSION   2u
/* The field `disruptions` holds a count in this many low bits, and the page's
 * generation in the bits above them. */
#define CLOCKPAGE_DISRUPTIONS_BITS 12
#define CLOCKPAGE_RETRY_MAX 64

enum clock_quality {
	CLOCK_UNSYNCED = 0,  /* no majority of truechimers yet: no bound */
	CLOCK_HOLDOVER = 1,  /* majority lost: bound still holds, and grows */
	CLOCK_SYNCED = 2,
	/* this node's raw clock broke its assumed limits */
	CLOCK_DISRUPTED = 3,
};

/* The same line and bound as functions of the time stamp counter, for x86 whose
 * kernel clock is the invariant TSC. For a reading c >= base, age = c - base
 * (cycles), and while age < life:
 *
 *	cluster = cluster_ns + age * mult / 2^64
 *	bound   = half_ns + age * growth / 2^64, which holds all errors of the
 *	          pairing, of its rate and of rounding
 *	raw     = raw_ns + age * raw_mult / 2^64 +- error_ns
 *
 * If life is 0, this struct is not valid; read the raw clock instead.
 */
struct clock_tsc {
	uint64_t base;
	uint64_t life;
	int64_t cluster_ns;
	int64_t half_ns;
	uint64_t mult;
	uint64_t growth;
	int64_t raw_ns;
	uint64_t raw_mult;
	/* The error of `raw` at the end of life. half_ns and growth already
	 * include it. */
	int64_t error_ns;
	/* The reading c is the counter << shift. The shift is 0 for counters of
	 * 1.25 GHz and more. */
	uint64_t shift;
};

/* The relation of cluster time to UTC. For a raw reading t taken after the page
 * was read, and age = t - asof_ns below life_ms, whatever the quality of
 * cluster(t) is:
 *
 *	|cluster(t) + offset_ns - UTC(t)| <= bound_ns + growth_ppb * age / 1e9
 *
 * If all fields are zero, there is no bound to UTC. Writers before 0.9.0 leave
 * them zero.
 */
struct clock_utc {
	int64_t offset_ns;
	uint32_t bound_ns;
	uint32_t growth_ppb;
	uint32_t life_ms;
	enum clock_quality quality;
};

#define CLOCKPAGE_UTC_EPOCH (UINT64_C(1) << 62)

/* A second clock of the same model. In the page's file it is the clock of
 * rfsclock_timeline(). On the daemons' page it is a copy of the cluster time
 * that the file shows. Writers before 0.12.0 leave it zero, which means
 * UNSYNCED. */
struct clock_second {
	enum clock_quality quality;
	uint32_t disruptions;
	uint64_t epoch;
	int64_t asof_ns;
	int64_t offset_ns;
	int64_t bound_ns;
	int32_t drift_ppb;
	uint32_t growth_ppb;
	int64_t void_after_ns;
};

/* The time to which timesyncd steers the host's clock. */
enum clock_steering {
	CLOCK_HOST_FREE = 0,
	CLOCK_HOST_BY_REFERENCE = 1, /* also in holdover */
	CLOCK_HOST_BY_CLUSTER = 2,
};

/* The vote of the host's clock on the date (common/evidence.h). */
struct clock_date {
	uint32_t worth; /* enum evidence_worth; 0 if unknown */
	/* The date for which the host votes, minus raw time. It is set only if
	 * steering has moved the wall clock away from that date; 0 means that
	 * the vote is the wall clock. */
	int64_t offset_ns;
	/* Raw time at which somebody last set the wall clock; 0 if nobody has
	 * in this boot. */
	int64_t set_raw_ns;
};

/* A copy of the published clock, for readers. */
struct clock_sample {
	enum clock_quality quality;
	/* A counter. When it changes, everything that relied on earlier
	 * readings is void. */
	uint32_t disruptions;
	uint64_t epoch;
	int64_t asof_ns;
	int64_t offset_ns;
	int64_t bound_ns;
	int32_t drift_ppb;
	uint32_t growth_ppb;
	int64_t void_after_ns;
	int64_t wall_offset_ns; /* wall - raw at asof, for humans */
	/* The value of clock_slept_ns() up to which the sample accounts for
	 * suspends; 0 if unknown. */
	int64_t slept_ns;
	/* The value of vmclock_marker() up to which the sample accounts for
	 * migrations of the virtual machine. */
	uint64_t vm_marker;
	int64_t part_delay_ns;
	int64_t part_dispersion_ns;
	int64_t part_drift_ns;
	int64_t part_unslewed_ns;
	/* The proven interval may be narrower than cluster(t) -+ bound. These
	 * say by how much each end lies further inside: _ns at asof_ns, and
	 * _ppb for the growth since then. Writers before 0.4.0 leave 0, which
	 * is also correct. */
	uint32_t low_inset_ns, high_inset_ns;
	uint32_t low_inset_ppb, high_inset_ppb;
	struct clock_tsc tsc;
	struct clock_utc utc;
	struct clock_second second;
	/* The last known rate of UTC against the raw clock. It is an estimate
	 * without proof; 0 if unknown. */
	int32_t learnt_ppb;
	enum clock_steering host;
	struct clock_date date;
	bool has_rival; /* another program also steers the host's clock */
};

/* The mapped page. Its size never changes: a new field needs a new
 * CLOCKPAGE_VERSION, unless it takes reserved bytes and 0 is a true value for
 * it. */
struct clockpage {
	struct page_head head;
	/* offset 64: all that a reading of the interval needs */
	_Atomic uint32_t seq;
	_Atomic uint32_t quality; /* enum clock_quality */
	_Atomic uint64_t epoch;
	_Atomic int64_t asof_ns;
	_Atomic int64_t offset_ns;
	_Atomic int64_t bound_ns;
	_Atomic int32_t drift_ppb;
	_Atomic uint32_t growth_ppb;
	_Atomic int64_t void_after_ns;
	_Atomic uint32_t disruptions;
	_Atomic uint32_t tsc_shift;
	/* offset 128: the ends of the interval, for readers that do not divide:
	 * offset_ns -+ (bound_ns + 2), and in 2^-64 drift_ppb -+ growth_ppb,
	 * rounded outwards */
	_Atomic int64_t low_ns;
	_Atomic int64_t high_ns;
	_Atomic int64_t low_mult;
	_Atomic int64_t high_mult;
	_Atomic int64_t part_delay_ns;
	_Atomic int64_t part_dispersion_ns;
	_Atomic int64_t part_drift_ns;
	_Atomic int64_t part_unslewed_ns;
	/* offset 192: struct clock_tsc, one line for the fast reader */
	_Atomic uint64_t tsc_base;
	_Atomic uint64_t tsc_life;
	_Atomic int64_t tsc_cluster_ns;
	_Atomic int64_t tsc_half_ns;
	_Atomic uint64_t tsc_mult;
	_Atomic uint64_t tsc_growth;
	_Atomic int64_t tsc_raw_ns;
	_Atomic uint64_t tsc_raw_mult;
	/* offset 256: the rest */
	_Atomic int64_t tsc_error_ns;
	_Atomic int64_t wall_offset_ns;
	_Atomic int64_t slept_ns;
	_Atomic uint32_t low_inset_ns;
	_Atomic uint32_t high_inset_ns;
	_Atomic uint32_t low_inset_ppb;
	_Atomic uint32_t high_inset_ppb;
	/* offset 296: struct clock_utc */
	_Atomic int64_t utc_offset_ns;
	_Atomic uint32_t utc_bound_ns;
	_Atomic uint32_t utc_growth_ppb;
	_Atomic uint32_t utc_life_ms;
	_Atomic uint32_t utc_quality;
	/* offset 320: zero in the pages of writers before 0.9.0 */
	_Atomic uint64_t vm_marker;
	/* offset 328: struct clock_second */
	_Atomic uint32_t second_quality;
	_Atomic uint32_t second_disruptions;
	_Atomic uint64_t second_epoch;
	_Atomic int64_t second_asof_ns;
	_Atomic int64_t second_offset_ns;
	_Atomic int64_t second_bound_ns;
	_Atomic int32_t second_drift_ppb;
	_Atomic uint32_t second_growth_ppb;
	_Atomic int64_t second_void_after_ns;
	/* offset 384 */
	_Atomic int32_t learnt_ppb;
	_Atomic uint32_t host; /* enum clock_steering */
	/* offset 392: struct clock_date */
	_Atomic int64_t date_offset_ns;
	_Atomic int64_t date_set_raw_ns;
	_Atomic uint32_t date_worth;
	_Atomic uint32_t has_rival;
} __attribute__((aligned(64)));

_Static_assert(sizeof(struct clockpage) == 448, "seven cache lines");
_Static_assert(offsetof(struct clockpage, vm_marker) == 320, "layout v2");
_Static_assert(offsetof(struct clockpage, seq) == 64, "layout v2");
_Static_assert(offsetof(struct clockpage, epoch) == 72, "layout v2");
_Static_assert(offsetof(struct clockpage, asof_ns) == 80, "layout v2");
_Static_assert(offsetof(struct clockpage, void_after_ns) == 112, "layout v2");
_Static_assert(offsetof(struct clockpage, low_ns) == 128, "layout v2");
_Static_assert(offsetof(struct clockpage, tsc_base) == 192, "layout v2");
_Static_assert(offsetof(struct clockpage, tsc_error_ns) == 256, "layout v2");
_Static_assert(offsetof(struct clockpage, slept_ns) == 272, "layout v2");
_Static_assert(offsetof(struct clockpage, utc_offset_ns) == 296, "layout v2");
_Static_assert(offsetof(struct clockpage, second_epoch) == 336, "layout v2");
_Static_assert(ATOMIC_LLONG_LOCK_FREE == 2, "readers must not take a lock");

/* Copy one consistent sample out of a mapped page.
 *
 *   page    mapped by page_map_reader(); stays owned by the caller
 *   sample  written only on RFS_ERR_OK
 *
 * Returns RFS_ERR_OK;
 *         RFS_ERR_VERSION  not a clock page, or another layout;
 *         RFS_ERR_BUSY     CLOCKPAGE_RETRY_MAX torn reads in a row: the writer
 *                          is descheduled or dead inside an update; retry
 *                          once, then treat the clock as CLOCK_UNSYNCED.
 * Threads: any. Never blocks, allocates, or touches errno.
 */
RFS_MUST_USE enum rfs_err clockpage_read(const struct clockpage *page,
					 struct clock_sample *sample);

/* Publish a sample. Writer process only; one thread; never fails. */
void clockpage_write(struct clockpage *page, const struct clock_sample *sample);

/* Cluster time at raw instant raw_ns as a sure interval; empty (low > high)
 * when the sample has no bound then, or raw_ns lies before asof. */
struct interval clock_sample_at(const struct clock_sample *sample,
				int64_t raw_ns);

/* Like clock_sample_at(), but as narrow as is proven. The middle of this
 * interval is not an estimate of the time, and may go back. */
struct interval clock_sample_ends_at(const struct clock_sample *sample,
				     int64_t raw_ns);

/* The second clock as a sample of its own. */
struct clock_sample clock_sample_second(const struct clock_sample *sample);

/* Sets sample->utc from a sample whose line is UTC. */
void clock_sample_set_utc(struct clock_sample *sample,
			  const struct clock_sample *utc);

/* Returns the interval of UTC at raw_ns, which must have been read after the
 * page. The interval is empty if there is no bound to UTC. */
struct interval clock_sample_utc_at(const struct clock_sample *sample,
				    int64_t raw_ns);

#endif
