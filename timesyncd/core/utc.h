/* Following UTC, a timeline that can step: what judge.c does differently in the
 * epoch of the references.
 *
 * The clock is SYNCED while a majority of this node's references agrees. A node
 * without one follows the relays: nodes that are SYNCED by references of their
 * own. Nodes that only repeat each other are in HOLDOVER.
 *
 * A step of the references is no fault of this node's raw clock. The node drops
 * its extrapolation and believes them. The published line never steps while it
 * has a bound; it catches up (discipline.h), with the rest of the way in the
 * bound. Where that rest exceeds the usable second, the clock is UNSYNCED, and
 * its line resumes at UTC or at the latest time that a reader may have seen,
 * whichever is later:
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

/* Two more answers of a server: one wild answer moves nothing. */
#define UTC_CONFIRM_NS	    (5 * NS_PER_SEC)
#define UTC_FORWARD_SURE_NS (2 * NS_PER_SEC)
#define UTC_STANDSTILL_NS   (30 * NS_PER_SEC)

struct timesync;

/* All zero at the start. */
struct utc {
	struct leap leap;
	int64_t seen_ns; /* latest cluster time that had a bound; 0: none */
	bool wild;	 /* a large step waits for confirmation */
	int64_t wild_since_ns;
	bool backed;	   /* by references or relays, at the last judgement */
	uint32_t relay;	   /* id of the relay that is followed; 0: none */
	int64_t warned_ns; /* raw: a relay's warning last counted; 0: never */
	struct relapse steps; /* only the first few are logged */
};

struct utc_verdict {
	struct select_result selected; /* never SELF_BROKE or LEADER_BROKE */
	int reference; /* index of the voice of references or relays; -1: none
			*/
	int denied;    /* index of a host's clock that is not believed; -1 */
};

/* In place of select_judge(). Changes the voices to what counts of them, and
 * prepares the discipline for the publication that follows. */
struct utc_verdict utc_judge(struct timesync *t, int64_t raw_ns,
			     struct select_voice *voices);

/* After the publication: the leap, and the reason if a step keeps it UNSYNCED.
 */
void utc_published(struct timesync *t, int64_t raw_ns);

#endif
