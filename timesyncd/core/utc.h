/* Follows UTC, a timeline that can step. This is what judge.c does differently
 * in the epoch of the references.
 *
 * The clock is SYNCED while a majority of this node's references agrees. A node
 * without such a majority follows the relays: nodes that are SYNCED by
 * references of their own. Nodes that only repeat each other are in HOLDOVER.
 *
 * A step of the references is no fault of this node's raw clock. The node drops
 * its extrapolation and believes the references. The published line never steps
 * while it has a bound. It catches up (discipline.h), and the remaining
 * distance counts in the bound. If that distance exceeds the usable bound of a
 * second, the clock is UNSYNCED. The line then resumes at UTC, or at the latest
 * time that a reader may have seen if that is later. When it resumes depends on
 * the step:
 *
 *	forward, up to 2 s	at once
 *	forward, more		after UTC_CONFIRM_NS
 *	back, up to 30 s	time stands still until UTC is within a second
 *	back, more		after UTC_CONFIRM_NS the line steps back,
 *				and the disruption counter tells readers so
 */
#ifndef RAFTFS_TIMESYNCD_CORE_UTC_H
#define RAFTFS_TIMESYNCD_CORE_UTC_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/leap.h"
#include "timesyncd/core/relapse.h"
#include "timesyncd/core/select.h"

/* A large step of the references' time is believed only after it has lasted
 * this long. A server answers twice more in this time, so a single wild answer
 * does not move the clock. */
#define UTC_CONFIRM_NS	    (5 * NS_PER_SEC)
#define UTC_FORWARD_SURE_NS (2 * NS_PER_SEC)
#define UTC_STANDSTILL_NS   (30 * NS_PER_SEC)

struct timesync;

/* All zero at the start. */
struct utc {
	struct leap leap;
	/* The latest time that was published with a bound; 0 if there is
	 * none. */
	int64_t seen_ns;
	bool wild; /* True while a large step of UTC waits for confirmation. */
	int64_t wild_since_ns;
	/* True if, at the last selection, the clock agreed with a majority of
	 * our external references. A majority of the nodes that get UTC
	 * directly from references counts too. */
	bool backed;
	/* The id of the node from which we take UTC (the relay); 0 if there is
	 * none. */
	uint32_t relay;
	/* The relay is the node from which we take UTC. It warns us if its
	 * error bound was wrong. This is the raw time at which we last accepted
	 * such a warning; 0 if we never did. */
	int64_t warned_ns;
	/* Counts the references' steps, so that only the first few are
	 * logged. */
	struct relapse steps;
};

struct utc_verdict {
	/* The interval for UTC, and the peers that agree. selected.verdict is
	 * never SELECT_SELF_BROKE or SELECT_LEADER_BROKE. */
	struct select_result selected;
	/* The index of the peer that represents the majority; -1 if there is no
	 * majority. The peer is a reference, or a node that has references.
	 * utc_judge() stores the majority's interval in voices[reference]. */
	int reference;
	/* The host's wall clock can be configured as a reference. While the
	 * other nodes outvote that clock, this is its peer index; otherwise -1.
	 */
	int denied;
};

/* Decides which interval to believe for UTC; select_judge() does the same for
 * the cluster's internal time. Changes `voices` to the intervals that count.
 * Also tells t->discipline the interval into which the published clock must be
 * steered. */
struct utc_verdict utc_judge(struct timesync *t, int64_t raw_ns,
			     struct select_voice *voices);

/* Call it after t->clock was published. It sets the clock's leap flag. If the
 * clock is UNSYNCED because the references' time has stepped, it also explains
 * that in t->why. */
void utc_published(struct timesync *t, int64_t raw_ns);

#endif
