/* Steers file time (cluster time) by the voters' wall clocks. It decides
 * whether a round of votes calls for an "order": a log entry that changes the
 * line of the shift (common/filetime.h, wallvote.h).
 *
 * The rounds of one leader show how its oscillator runs against the majority.
 * An order sets that rate and slews the remaining error away. So orders become
 * rare, and the rate of file time changes little between them.
 */
#ifndef RAFTFS_STORAGED_CORE_TIME_WALLSTEER_H
#define RAFTFS_STORAGED_CORE_TIME_WALLSTEER_H

#include "storaged/core/time/wallvote.h"

/* The tolerated error if the votes are readings of an external reference. */
#define WALLSTEER_REFERENCE_NS NS_PER_MS

struct wallsteer_round {
	struct wallvote_verdict verdict;
	int64_t ts_ns; /* the stamp at which the round began */
	/* The votes are readings of a reference. Clock pages then show that
	 * reference and not the shift, so a change need not be announced
	 * ahead. */
	bool of_reference;
	/* The leader's own vote, and the error bound to UTC on its clock page.
	 * own_bound_ns is 0 if the page has no such bound. */
	struct interval own;
	int64_t own_bound_ns;
};

/* All zero at the start of an epoch. */
struct wallsteer {
	/* number of rounds from `first` to `last`, on one trend */
	uint32_t count;
	struct wallsteer_point {
		int64_t ts_ns;
		int64_t shift_ns;
		int64_t half_ns;
	} first, last;
};

/* Returns true and fills *order if the round calls for an order. Returns false
 * if no order is needed, or none is possible now. `time` must be valid for the
 * present stamp ts_ns. The same round may be passed again. */
bool wallsteer_decide(struct wallsteer *steer,
		      const struct wallsteer_round *round, struct filetime time,
		      int64_t ts_ns, struct filetime_order *order);

/* Builds the order for `raftfs clock set`: step by by_ns, and keep that date
 * even if the hosts' clocks disagree. `time` must be valid for the present
 * stamp ts_ns. Returns false if the new date is not between EVIDENCE_LEAST_NS
 * and FILETIME_SET_MAX_NS. */
bool wallsteer_set(struct filetime time, int64_t ts_ns, int64_t by_ns,
		   struct filetime_order *order);

/* Returns the error of file time that is left uncorrected if the clock page has
 * this bound to UTC. */
int64_t wallsteer_room_ns(int64_t bound_ns);

/* The rate of file time against one node's raw clock. Initially all zero. */
struct wallsteer_pace {
	uint64_t epoch;
	uint32_t disruptions;
	struct wallsteer trend; /* the stamps against the raw clock */
	int64_t ppb, error_ppb;
};

/* Adds a measurement. Every node calls this with readings of its clock page,
 * and with the shift's line for the epoch of those readings. */
void wallsteer_pace_add(struct wallsteer_pace *pace, uint64_t epoch,
			uint32_t disruptions, int64_t raw_ns,
			struct interval stamp, const struct shiftline *line);

/* Builds the first order of a new leader whose oscillator runs at a clearly
 * different rate than the last leader's. The order keeps the rate of file time
 * as it was, and needs no votes. Returns false if no order is needed. */
bool wallsteer_take_over(const struct wallsteer_pace *pace,
			 const struct shiftline *line,
			 struct filetime_order *order);

/* A cold start has added guessed_ns of downtime at the stamp began_ts_ns. The
 * line's rate was applied to that time too, but the rate corrects an
 * oscillator, and none was running. Builds an order that takes this gain back.
 * Returns false if the gain is small, or if the line has changed since. */
bool wallsteer_after_cold_start(struct filetime time, int64_t began_ts_ns,
				int64_t guessed_ns,
				struct filetime_order *order);

/* Extrapolates a shift that was voted at the stamp asof_ts_ns to the stamp
 * ts_ns, at the rate ppb. */
static inline struct interval wallsteer_moved(struct interval shift,
					      int64_t asof_ts_ns, int64_t ts_ns,
					      int64_t ppb)
{
	return interval_shift(shift, units_scale_ppb(ts_ns - asof_ts_ns, ppb));
}

#endif
