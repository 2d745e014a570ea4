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
	const struct wallvote *votes;
	uint32_t count; /* of voter_count */
	uint32_t voter_count;
	int64_t ts_ns; /* the stamp at which it began */
	/* Clock pages show the reference, so nobody needs an announcement. */
	bool of_reference;
	/* A majority may step file time back, but not behind this time. It
	 * undoes the jump of a cold start. INT64_MAX: only all voters may. */
	int64_t floor_ns;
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

#endif
