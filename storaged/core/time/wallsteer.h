/* Steers the line of file time by the voters' wall clocks: which order, if any,
 * follows from one round of votes (common/filetime.h, wallvote.h).
 *
 * The rounds of one leader show how its oscillator runs against the majority.
 * An order sets that rate and slews the remaining error away. So orders become
 * rare, and the rate of file time changes little between them.
 */
#ifndef RAFTFS_STORAGED_CORE_TIME_WALLSTEER_H
#define RAFTFS_STORAGED_CORE_TIME_WALLSTEER_H

#include "storaged/core/time/wallvote.h"

/* The tolerance where the votes are readings of an external reference. */
#define WALLSTEER_REFERENCE_NS NS_PER_MS

struct wallsteer_round {
	struct wallvote_verdict verdict;
	int64_t ts_ns; /* the stamp at which it began */
	/* Clock pages show the reference, so nobody needs an announcement. */
	bool of_reference;
	/* The leader's own vote, and its page's bound to UTC; 0: it has none.
	 */
	struct interval own;
	int64_t own_bound_ns;
};

/* All zero at the start of an epoch. */
struct wallsteer {
	uint32_t count; /* rounds from `first` to `last`, all on one trend */
	struct wallsteer_point {
		int64_t ts_ns;
		int64_t shift_ns;
		int64_t half_ns;
	} first, last;
};

/* `time` is as of the present stamp ts_ns. A round may be given again. False:
 * no order is needed, or none is possible now. */
bool wallsteer_decide(struct wallsteer *steer,
		      const struct wallsteer_round *round, struct filetime time,
		      int64_t ts_ns, struct filetime_order *order);

/* The order of `raftfs clock set`: step by by_ns, and hold that date against
 * the hosts' clocks. `time` is as of the present stamp ts_ns. False: the result
 * is no date from EVIDENCE_LEAST_NS to FILETIME_SET_MAX_NS. */
bool wallsteer_set(struct filetime time, int64_t ts_ns, int64_t by_ns,
		   struct filetime_order *order);

/* The error that is left alone under a page with this bound to UTC. */
int64_t wallsteer_room_ns(int64_t bound_ns);

/* The rate of file time against one node's raw clock. All zero at first. */
struct wallsteer_pace {
	uint64_t epoch;
	uint32_t disruptions;
	struct wallsteer trend; /* of the stamps over the raw clock */
	int64_t ppb, error_ppb;
};

/* Every node calls this with readings of its clock page, and the line of their
 * epoch. */
void wallsteer_pace_add(struct wallsteer_pace *pace, uint64_t epoch,
			uint32_t disruptions, int64_t raw_ns,
			struct interval stamp, const struct shiftline *line);

/* The first order of a leader whose oscillator is unlike the last leader's. It
 * keeps the rate of file time, and needs no votes. False: none is needed. */
bool wallsteer_take_over(const struct wallsteer_pace *pace,
			 const struct shiftline *line,
			 struct filetime_order *order);

/* The rate of the line corrects an oscillator, and none ran during the
 * guessed_ns that a cold start has added at the stamp began_ts_ns. This order
 * takes back the rate's share of that time. False: it is small, or the line has
 * changed since. */
bool wallsteer_after_cold_start(struct filetime time, int64_t began_ts_ns,
				int64_t guessed_ns,
				struct filetime_order *order);

/* The votes of stamp asof_ts_ns as they would be at ts_ns. */
static inline struct interval wallsteer_moved(struct interval shift,
					      int64_t asof_ts_ns, int64_t ts_ns,
					      int64_t ppb)
{
	return interval_shift(shift, units_scale_ppb(ts_ns - asof_ts_ns, ppb));
}

#endif
