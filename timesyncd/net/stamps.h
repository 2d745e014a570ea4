/* Reads the raw clock, and converts the kernel's packet timestamps to raw time.
 *
 * The kernel stamps packets with the wall clock. A cross-reading (raw, wall,
 * raw) is taken right after the packet was read. It converts an arrival stamp
 * to a raw instant that is never too early, and a departure stamp to a raw
 * instant that is never too late. The error is at most the duration of the
 * cross-reading, plus 0.1 % of the packet's age, because the wall clock may be
 * slewed. If the wall clock was stepped since the last cross-reading, no kernel
 * stamp is trusted until the next cross-reading.
 */
#ifndef RAFTFS_TIMESYNCD_NET_STAMPS_H
#define RAFTFS_TIMESYNCD_NET_STAMPS_H

#include <stdbool.h>
#include <stdint.h>

/* One reading of the raw, wall and boot clocks, taken as nearly at one instant
 * as user space can (a "cross-reading"). */
struct stamps {
	int64_t raw_ns;
	int64_t raw_after_ns; /* raw again, after the others were read */
	int64_t wall_ns;
	int64_t boot_ns;
	/* The time that the machine has spent suspended or paused
	 * (clock_slept_ns()). */
	int64_t slept_ns;
	/* The part of slept_ns in pauses, which wall_ns and boot_ns have missed
	 * too. */
	int64_t paused_ns;
	/* Changes when the virtual machine is migrated or restored
	 * (vmclock_marker()). */
	uint64_t vm_marker;
};

void stamps_read(struct stamps *now);

/* Converts the kernel's arrival stamp to *raw_ns. If the stamp cannot be
 * trusted, returns false and sets *raw_ns to the raw time of `now`. `last` is
 * an earlier result of stamps_read(), at most a few seconds old. */
bool stamps_arrival(const struct stamps *last, const struct stamps *now,
		    int64_t wall_stamp_ns, int64_t *raw_ns);

/* Like stamps_arrival(), for a departure: the packet had not left before
 * *raw_ns. If the stamp cannot be trusted, returns false and leaves *raw_ns
 * unchanged. */
bool stamps_departure(const struct stamps *last, const struct stamps *now,
		      int64_t wall_stamp_ns, int64_t *raw_ns);

/* Reports that this process has set the wall clock's rate against the raw
 * clock, shortly before raw_ns. The conversion of kernel stamps then assumes
 * that the wall clock runs within 0.1 % of that rate. Stamps from before a
 * larger change of rate are not used. */
void stamps_note_rate(int64_t rate_ppb, int64_t raw_ns);

/* What happened to the clocks between two calls of stamps_read(). */
enum stamps_finding {
	STAMPS_FINE,
	/* Somebody has set the wall clock; the raw clock is unaffected. */
	STAMPS_WALL_STEPPED,
	/* The wall clock was slewed too fast to convert kernel stamps; the raw
	 * clock is unaffected. */
	STAMPS_WALL_SLEWED,
	/* The raw clock has missed time, as in a suspend or a pause. */
	STAMPS_RAW_DISRUPTED,
};
enum stamps_finding stamps_compare(const struct stamps *last,
				   const struct stamps *now);

/* True if the wall clock was set, or the machine was suspended or paused,
 * between `last` and `now`. This process's own corrections count too. */
bool stamps_wall_jumped(const struct stamps *last, const struct stamps *now);

/* Returns the raw instant at which the wall clock showed wall_ns, shortly
 * before `now`, and its error in *error_ns. The wall clock must not have jumped
 * since `last`. */
int64_t stamps_raw_of(const struct stamps *last, const struct stamps *now,
		      int64_t wall_ns, int64_t *error_ns);

/* After STAMPS_WALL_SLEWED: use no kernel stamps for a second. */
void stamps_note_slew(const struct stamps *now);

/* Returns a descriptor that becomes readable after a suspend or a step of the
 * wall clock, until the next read(2) of 8 bytes. Returns -1 if the kernel
 * offers no such descriptor. */
int stamps_open_breaks(void);

/* Returns the precision of the raw clock on this host: the duration of one
 * reading, at least 1 ns. */
int64_t stamps_precision_ns(void);

#endif
