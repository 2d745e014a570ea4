/* Decides what is believed: our own last interval aged to now (the
 * extrapolation), the leader's claim, or the claims of the other peers.
 *
 * The leader's claim is authoritative, because the timeline is its raw clock.
 * The other claims confirm or contradict it. Each node has one vote, this node
 * included. The cases and their results:
 *
 *  - The leader agrees with the majority and with us: the leader's interval,
 *    intersected with ours.
 *  - The majority, or just the leader, contradicts us: our own clock broke.
 *  - The majority contradicts the leader: there is no bound.
 *  - The leader is not heard, and a majority agrees with us: our interval,
 *    without the times that are ruled out.
 *  - The leader is not heard, and there is no majority: our extrapolation.
 *
 * Without the leader, a time is ruled out only if at least half of all voters
 * exclude it, because fewer may all be wrong (I26). A voter that is not heard
 * excludes nothing. So a minority neither founds nor narrows a bound.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_SELECT_H
#define RAFTFS_TIMESYNCD_CORE_SELECT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "timesyncd/core/bound.h"
#include "timesyncd/core/timesync.h"

struct select_voice {
	/* The interval in which this node or peer says that cluster time minus
	 * our raw clock lies now. */
	struct interval claim;
	/* If false, there is no claim, and `claim` is unused. */
	bool heard;
};

enum select_verdict {
	SELECT_NOTHING,	   /* there is no usable claim, not even our own */
	/* The nodes' intervals agree, and the result is in `truth`. */
	SELECT_AGREED,
	/* Too few peers confirm the time. The result is our own last interval,
	 * extrapolated to now. */
	SELECT_ALONE,
	/* The leader or a majority contradicts our own interval. */
	SELECT_SELF_BROKE,
	SELECT_LEADER_BROKE,
};

struct select_result {
	enum select_verdict verdict;
	/* The interval that is believed, for cluster time minus our raw clock.
	 * Valid with SELECT_AGREED and SELECT_ALONE. */
	struct interval truth;
	/* With SELECT_SELF_BROKE: our interval, and the one that contradicts
	 * it. */
	struct interval held, met;
	/* Bit i is set if peer i agrees with `truth`. */
	uint32_t agreeing_mask;
	uint32_t agreeing_count;   /* the number of those peers */
};

/* Decides which interval to believe, from our own last interval `self` and
 * those of the peers. leader_index is the leader's index in `peers`; -1 if the
 * leader has given no interval. `voters` counts all who have a vote, heard or
 * not. */
struct select_result select_judge(const struct select_voice *self,
				  const struct select_voice *peers,
				  uint32_t peer_count, uint32_t voters,
				  int leader_index);

/* Returns the result for peers that decide nothing: SELECT_ALONE with `self`,
 * or SELECT_NOTHING without it. No peer is outvoted then, so agreeing_mask
 * names all that `self` does not contradict. agreeing_count is 0. */
struct select_result select_undecided(const struct select_voice *self,
				      const struct select_voice *peers,
				      uint32_t peer_count);

#endif
