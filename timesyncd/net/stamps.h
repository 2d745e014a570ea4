/* Instants on the raw clock: reading them, and translating the kernel's.
 *
 * The kernel stamps packets on the wall clock. A cross-reading (raw, wall, raw)
 * taken right after the packet was read turns such a stamp into "the packet
 * had arrived by this raw instant" (never early) or "it had not left before"
 * (never late), off by at most the reading itself and 0.1 % of the packet's age
 * (the wall clock may be slewed). When the wall clock was stepped since the
 * last cross-reading, no kernel stamp is believed until the next one.
 */
#ifndef RAFTFS_TIMESYNCD_NET_STAMPS_H
#define RAFTFS_TIMESYNCD_NET_STAMPS_H

#include <stdbool.h>
#include <stdint.h>

/* The three clocks at one instant, as nearly as user space can tell. */
struct stamps {
	int64_t raw_ns;
	int64_t raw_after_ns; /* raw again, after the others were read */
	int64_t wall_ns;
	int64_t boot_ns;
	int64_t slept_ns; /* clock_slept_ns() */
	uint64_t vm_marker; /* vmclock_marker() */
};

void stamps_read(struct stamps *now);

/* False: the stamp cannot be believed; *raw_ns is `now`'s own reading then.
 * last is an earlier cross-reading, not older than a few seconds. */
bool stamps_arrival(const struct stamps *last, const struct stamps *now,
		    int64_t wall_stamp_ns, int64_t *raw_ns);

/* The same for a departure: the packet had not left before *raw_ns. False (and
 * *raw_ns untouched): the stamp cannot be believed. */
bool stamps_departure(const struct stamps *last, const struct stamps *now,
		      int64_t wall_stamp_ns, int64_t *raw_ns);

/* This process has set the wall clock's rate against raw, shortly before raw_ns.
 * The 0.1 % count from that rate. Stamps across a larger change are not used. */
void stamps_note_rate(int64_t rate_ppb, int64_t raw_ns);

/* The change of the clocks between two cross-readings. */
enum stamps_finding {
	STAMPS_FINE,
	STAMPS_WALL_STEPPED,  /* somebody set the wall clock; raw is as it was */
	STAMPS_WALL_SLEWED,   /* too fast for kernel stamps; raw is as it was */
	STAMPS_RAW_DISRUPTED, /* raw and boot time came apart: suspend or worse */
};
enum stamps_finding stamps_compare(const struct stamps *last,
				   const struct stamps *now);

/* True if the wall clock was set, or the machine was suspended, between two
 * cross-readings. This process's own corrections count too. */
bool stamps_wall_jumped(const struct stamps *last, const struct stamps *now);

/* Returns the raw instant at which the wall clock showed wall_ns, shortly before
 * `now`, and its error in *error_ns. The wall clock has not jumped since `last`. */
int64_t stamps_raw_of(const struct stamps *last, const struct stamps *now,
		      int64_t wall_ns, int64_t *error_ns);

/* After STAMPS_WALL_SLEWED: use no kernel stamps for a second. */
void stamps_note_slew(const struct stamps *now);

/* A descriptor that becomes readable after a suspend or a step of the wall clock,
 * until the next read(2) of 8 bytes. -1: the kernel gives none. */
int stamps_open_breaks(void);

/* How finely raw can be read here: what one reading costs, at least 1. */
int64_t stamps_precision_ns(void);

#endif
