/* How a follower judges its sources (follower.h). This replaces the cases of
 * select.h. A follower's own interval only repeats its sources, so it has no
 * vote: it would give a liar a second one.
 *
 *	more than half of the sources agree	their interval, within ours
 *	they agree, and exclude ours		our own clock broke
 *	no such majority			our own extrapolation, if any
 *
 * Sources that are listed but silent count as votes against.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_VOTE_H
#define RAFTFS_TIMESYNCD_CORE_VOTE_H

#include "timesyncd/core/select.h"
#include "timesyncd/core/state.h"

/* Returns the number of voters, heard or not: a follower's sources, or this
 * node and the nodes that it may ask. References vote apart (reference.h).
 *
 * Of three nodes, a leader that stays silent is not counted while the third
 * node measures it. Nobody is left to check the third node then, and one
 * cut link would otherwise cost this node its time. */
uint32_t vote_count(const struct timesync *t);

/* Decides which interval to believe, from our own last interval `self` and the
 * peers' `voices`. On a node this calls select_judge(). */
struct select_result vote_judge(const struct timesync *t,
				const struct select_voice *self,
				const struct select_voice *voices,
				int leader_index);

/* Returns true if most of a follower's sources agree, and one of those is
 * SYNCED itself. The follower is SYNCED only then. Always returns true on a
 * node. */
bool vote_is_backed(const struct timesync *t);

/* Returns static text that says why the clock is only in HOLDOVER, although a
 * majority agrees with it. */
const char *vote_why_few(const struct timesync *t);

#endif
