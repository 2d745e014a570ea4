/* Finds pauses of a virtual machine in readings of two clocks (rule I7c).
 *
 * When QEMU with KVM stops a guest, it saves kvm-clock, and puts that value
 * back when the guest continues. So all clocks of the guest's kernel lose the
 * time. The processor's time stamp counter runs on. A pause is thus a sudden
 * gap: the counter has advanced more than the raw clock.
 *
 * Nothing here reads a clock; common/os/clock.h does that.
 */
#ifndef RAFTFS_COMMON_PAUSE_H
#define RAFTFS_COMMON_PAUSE_H

#include <stdint.h>

#include "common/units.h"

/* A gap is a pause if it exceeds PAUSE_GAP_MIN_NS plus 1 / PAUSE_RATE_SHARE of
 * the raw time between the readings. The share covers the rate's error. */
#define PAUSE_GAP_MIN_NS (100 * NS_PER_MS)
#define PAUSE_RATE_SHARE 50
/* A longer pause counts as this long, which outlasts every lease. */
#define PAUSE_GAP_MAX_NS (NS_PER_SEC * 2 * 86400)
/* A counter outside of these rates is not used. */
#define PAUSE_KHZ_MIN 100'000
#define PAUSE_KHZ_MAX 20'000'000

/* An instant from which any process of the machine can look for a pause. */
struct pause_mark {
	uint64_t cycles;
	int64_t raw_ns;
	uint32_t khz; /* the counter's rate; 0 if there is no mark */
};

/* Returns true if a pause seems to lie between a mark and a later reading. It
 * also seems so if the reader was preempted between raw_ns and `cycles`. */
static inline bool pause_shows(const struct pause_mark *mark, uint64_t cycles,
			       int64_t raw_ns)
{
	const uint64_t age_ns =
		raw_ns > mark->raw_ns ? (uint64_t)raw_ns - mark->raw_ns : 0;
	const uint64_t allowed_ms =
		(age_ns + age_ns / PAUSE_RATE_SHARE + PAUSE_GAP_MIN_NS) /
		NS_PER_MS;

	return (int64_t)(cycles - mark->cycles) >
	       (int64_t)(allowed_ms * mark->khz);
}

/* The clocks at one instant. */
struct pause_reading {
	uint64_t cycles;
	int64_t raw_ns;
	int64_t suspended_ns; /* changes only in a suspend of the machine */
	int cpu;	      /* whose counter was read */
};

/* What one process knows from its own readings. */
struct pause_watch {
	struct pause_reading last;
	uint32_t khz;
	int64_t paused_ns; /* the sum of the pauses found */
	/* The readings prove that there was no pause after this raw time. */
	int64_t clear_raw_ns;
	/* The counters of two CPUs were lately found to differ by so much. */
	int64_t skew_ns;
	int64_t skew_until_raw_ns;
};

/* Returns the counter's rate between two readings, or 0 if it is not usable. */
uint32_t pause_rate_khz(const struct pause_reading *first,
			const struct pause_reading *second);

void pause_watch_init(struct pause_watch *watch,
		      const struct pause_reading *now, uint32_t khz);

/* Returns true if the known rate explains `now`. Otherwise the caller should
 * measure the rate again, because a migration may have changed it. */
bool pause_watch_fits(const struct pause_watch *watch,
		      const struct pause_reading *now);

/* Takes the next reading, and adds a pause since the last one to paused_ns.
 * `khz` is the counter's present rate. A gap that the old or the new rate
 * explains is no pause. */
void pause_watch_look(struct pause_watch *watch,
		      const struct pause_reading *now, uint32_t khz);

/* Returns a mark at the last reading. */
struct pause_mark pause_watch_mark(const struct pause_watch *watch);

/* Returns true if there was a pause between `mark`, which another process may
 * have made, and the last reading. If the watch's own readings cover that time,
 * they overrule the mark, whose rate or CPU may not fit this process. */
bool pause_watch_since(const struct pause_watch *watch,
		       const struct pause_mark *mark);

#endif
