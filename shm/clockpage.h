/* The clock page: shared memory from which every process of the node can
 * compute cluster time, with a bound on its error. raftfs-clockpage(5)
 * describes the layout.
 *
 * timesyncd is the only writer. Any number of processes read, without locks and
 * without ever delaying the writer (a seqlock: `seq` is odd during an update).
 *
 * The model uses the terms of RFC 5905. For a reading t >= asof_ns of the local
 * CLOCK_MONOTONIC_RAW (the raw clock):
 *
 *	cluster(t) = t + offset_ns + drift_ppb * (t - asof_ns) / 1e9
 *	|cluster(t) - true(t)| <= bound_ns + growth_ppb * (t - asof_ns) / 1e9
 *
 * true(t) is the time scale of `epoch`, which the raw clock of that term's Raft
 * leader defines. offset_ns > 0 means that the cluster is ahead of this node's
 * raw clock.
 *
 * The error bound does not hold from void_after_ns on, or while the quality is
 * UNSYNCED or DISRUPTED. It does not hold if the machine was suspended since
 * slept_ns, or paused since the mark `pause`, because the raw clock stood still
 * meanwhile. Nor does it hold after the virtual machine has migrated, when
 * VMClock's marker differs from vm_marker.
 */
#ifndef RAFTFS_SHM_CLOCKPAGE_H
#define RAFTFS_SHM_CLOCKPAGE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/interval.h"
#include "common/pause.h"
#include "shm/page.h"

#define CLOCKPAGE_MAGIC     0x52465343u /* "RFSC" */
#define CLOCKPAGE_VERSION   2u
/* The low bits of the field `disruptions`, this many, count the breaks in the
 * clock's guarantee. The bits above them hold the page's generation, which
 * rises with each start of timesyncd. */
#define CLOCKPAGE_DISRUPTIONS_BITS 12
#define CLOCKPAGE_RETRY_MAX 64

enum clock_quality {
	/* no majority of time sources agrees yet: there is no error bound */
	CLOCK_UNSYNCED = 0,
	/* The majority of time sources was lost. The error bound still holds,
	 * and grows. */
	CLOCK_HOLDOVER = 1,
	CLOCK_SYNCED = 2,
	/* This node's raw clock has jumped or drifted beyond its assumed
	 * limits, so there is no error bound. */
	CLOCK_DISRUPTED = 3,
};

/* Cluster time and its error bound as linear functions of the time stamp
 * counter (TSC). This is for x86 machines whose kernel clock is the invariant
 * TSC. For a counter reading c >= base, let age = c - base, in cycles. While
 * age < life:
 *
 *	cluster = cluster_ns + age * mult / 2^64
 *	bound   = half_ns + age * growth / 2^64
 *	raw     = raw_ns + age * raw_mult / 2^64 +- error_ns
 *
 * `raw` is CLOCK_MONOTONIC_RAW. The bound includes all errors of matching the
 * counter to that clock, of their relative rate, and of rounding. If `life` is
 * 0, this struct is not valid; read the raw clock instead.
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
	/* The largest error of the computed raw time, reached when age equals
	 * `life`. half_ns and growth already include it. */
	int64_t error_ns;
	/* The number of bits by which the time stamp counter is shifted left to
	 * give the reading c in the formulas above. It is 0 for counters of
	 * 1.25 GHz and more. */
	uint64_t shift;
};

/* The relation of cluster time to UTC. Let t be a reading of the raw clock that
 * is taken after the page was read, and let age be t - asof_ns. While age is
 * below life_ms, this holds, even if cluster time itself is not synchronised:
 *
 *	|cluster(t) + offset_ns - UTC(t)| <= bound_ns + growth_ppb * age / 1e9
 *
 * If all fields are zero, there is no bound to UTC.
 */
struct clock_utc {
	int64_t offset_ns;
	uint32_t bound_ns;
	uint32_t growth_ppb;
	uint32_t life_ms;
	enum clock_quality quality;
};

#define CLOCKPAGE_UTC_EPOCH (UINT64_C(1) << 62)

/* A second clock that a clock page publishes beside its main clock. Its fields
 * mean the same as those in struct clock_sample.
 *
 * A node has two clock pages. Programs read the file clock.page. Its second
 * clock is the cluster's internal time scale, which rfsclock_timeline()
 * returns. The daemons read the other page. Its second clock is a copy of the
 * main clock of clock.page.
 *
 * If all fields are zero, the clock is UNSYNCED.
 */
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
	/* to the external time reference, also while that is unreachable */
	CLOCK_HOST_BY_REFERENCE = 1,
	CLOCK_HOST_BY_CLUSTER = 2,
};

/* This host's opinion of the date. The cluster weighs the wall clocks of its
 * hosts to choose the date (common/evidence.h). */
struct clock_date {
	/* How far this host's wall clock is trusted, as an enum evidence_worth;
	 * 0 if unknown. */
	uint32_t worth;
	/* The host's own opinion of the date, as an offset from raw time. It is
	 * what the wall clock would show if timesyncd had not steered it. It is
	 * 0 if timesyncd has not steered the wall clock; read the wall clock
	 * itself then. */
	int64_t offset_ns;
	/* Raw time at which somebody last set the wall clock; 0 if nobody has
	 * in this boot. */
	int64_t set_raw_ns;
	/* True while the cluster's date has no evidence. */
	bool is_guess;
	/* The last date that had evidence plus the time that this host has
	 * counted since, also across boots, as an offset from raw time. */
	int64_t count_offset_ns;
};

/* A copy of the published clock, for readers. */
struct clock_sample {
	enum clock_quality quality;
	/* Counts the breaks in the clock's guarantee. When it changes,
	 * everything that relied on earlier readings is void. */
	uint32_t disruptions;
	uint64_t epoch;
	int64_t asof_ns;
	int64_t offset_ns;
	int64_t bound_ns;
	int32_t drift_ppb;
	uint32_t growth_ppb;
	int64_t void_after_ns;
	/* wall clock minus raw clock at asof_ns; for display only */
	int64_t wall_offset_ns;
	/* The time that the machine had spent suspended (clock_suspended_ns())
	 * when the sample was made; 0 if unknown. A later suspend makes the
	 * error bound invalid. */
	int64_t slept_ns;
	/* A pause of the virtual machine after this mark makes it invalid too.
	 * `disruptions` counts all pauses before the mark. */
	struct pause_mark pause;
	/* The value of vmclock_marker() for which the sample is valid. The
	 * marker changes when the virtual machine migrates. */
	uint64_t vm_marker;
	int64_t part_delay_ns;
	int64_t part_dispersion_ns;
	int64_t part_drift_ns;
	int64_t part_unslewed_ns;
	/* The proven interval of the true time may be narrower than cluster(t)
	 * -+ bound. Its lower end is low_inset_ns above cluster(t) - bound, and
	 * its upper end is high_inset_ns below cluster(t) + bound. These
	 * distances hold at asof_ns, and then grow at the rates in the _ppb
	 * fields. */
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

/* The layout of the clock page in shared memory. Its size never changes. A new
 * field normally needs a new CLOCKPAGE_VERSION. The exception is a field that
 * takes reserved bytes and for which 0 is a correct value, because older
 * writers leave 0 there. */
struct clockpage {
	struct page_head head;
	/* offset 64: the cache line with all that a reader needs to compute the
	 * time and its error bound */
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
	/* offset 128: precomputed ends of the time interval, so that readers
	 * need no division. low_ns and high_ns are offset_ns -+ (bound_ns + 2).
	 * low_mult and high_mult are the rates drift_ppb -+ growth_ppb in units
	 * of 2^-64, rounded outwards. */
	_Atomic int64_t low_ns;
	_Atomic int64_t high_ns;
	_Atomic int64_t low_mult;
	_Atomic int64_t high_mult;
	_Atomic int64_t part_delay_ns;
	_Atomic int64_t part_dispersion_ns;
	_Atomic int64_t part_drift_ns;
	_Atomic int64_t part_unslewed_ns;
	/* offset 192: the fields of struct clock_tsc, in one cache line for
	 * readers that use the time stamp counter */
	_Atomic uint64_t tsc_base;
	_Atomic uint64_t tsc_life;
	_Atomic int64_t tsc_cluster_ns;
	_Atomic int64_t tsc_half_ns;
	_Atomic uint64_t tsc_mult;
	_Atomic uint64_t tsc_growth;
	_Atomic int64_t tsc_raw_ns;
	_Atomic uint64_t tsc_raw_mult;
	/* offset 256: the remaining fields of struct clock_tsc and struct
	 * clock_sample */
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
	/* offset 320 */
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
	/* offset 416: struct pause_mark */
	_Atomic uint64_t pause_cycles;
	_Atomic int64_t pause_raw_ns;
	_Atomic uint32_t pause_khz;
	_Atomic uint32_t date_is_guess;
	_Atomic int64_t date_count_ns;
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
_Static_assert(offsetof(struct clockpage, pause_cycles) == 416, "layout v2");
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

/* Returns an interval that certainly contains cluster time at the raw clock
 * reading raw_ns. The interval is empty (low > high) if the sample has no error
 * bound at that time, or if raw_ns is before sample->asof_ns. */
struct interval clock_sample_at(const struct clock_sample *sample,
				int64_t raw_ns);

/* Like clock_sample_at(), but returns the narrowest interval that is proven.
 * The middle of this interval is not an estimate of the time, and may go back
 * between calls. */
struct interval clock_sample_ends_at(const struct clock_sample *sample,
				     int64_t raw_ns);

/* Returns a new sample whose main clock is sample->second, the page's second
 * clock. The functions above can then read that clock. */
struct clock_sample clock_sample_second(const struct clock_sample *sample);

/* Sets sample->utc, the relation of cluster time to UTC. `utc` is a sample that
 * describes UTC in the way that `sample` describes cluster time. */
void clock_sample_set_utc(struct clock_sample *sample,
			  const struct clock_sample *utc);

/* Returns the interval of UTC at raw_ns, which must have been read after the
 * page. The interval is empty if there is no bound to UTC. */
struct interval clock_sample_utc_at(const struct clock_sample *sample,
				    int64_t raw_ns);

#endif
