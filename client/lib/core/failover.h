/* Decides when a client on a node goes on through another node, and when it
 * returns (rule F42).
 *
 *	        its node is gone, silent or sick, and a search
 *	        finds another one that is well
 *	HOME ---------------------------------------------------> AWAY --,
 *	  ^   all checks of its own node have passed for hold_ns   | ^   | the
 *	  '--------------------------------------------------------' '---' same
 *
 * A client gives up a link only for a node that has just proved to be well. So
 * it stays where it is while the whole cluster is out of service. hold_ns
 * doubles if a move did not help for long, so an overload causes few moves.
 *
 * The host (client/lib/channel.c, or the simulator) searches and checks. To
 * inflight.h, all links are those of one node. Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_FAILOVER_H
#define RAFTFS_CLIENT_LIB_CORE_FAILOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/core/inflight.h"
#include "common/units.h"

/* The time limit of a search, and of a check. */
#define FAILOVER_ASK_NS NS_PER_SEC

/* Zero at first. */
struct failover {
	_Atomic bool is_away; /* may be read without the host's lock */
	/* Set by the host. No search begins before the client has tried its own
	 * node. */
	bool has_tried_home;
	int64_t moved_ns;
	int64_t hold_ns;
	int64_t stay_ns;   /* an open link is not left before this time */
	int64_t search_ns; /* the earliest time of the next search */
	int64_t search_pause_ns;
	/* When the next check of the client's own node is due. */
	int64_t check_ns;
	/* All checks have passed since this time; 0 if the last one failed. */
	int64_t well_ns;
};

/* Returns when to search for another node, or INT64_MAX if there is no reason
 * to. */
int64_t failover_search_due_ns(const struct failover *failover,
			       const struct inflight *inflight);
/* No other node has proved to be well. */
void failover_search_failed(struct failover *failover, int64_t now_ns);

bool failover_is_check_due(const struct failover *failover, int64_t now_ns);
/* Reports the result of the last check of the client's own node. Returns true
 * if the client should go back to that node now. */
bool failover_checked(struct failover *failover,
		      const struct inflight *inflight, bool is_well,
		      int64_t now_ns);

/* The client has a new link. */
void failover_connected(struct failover *failover, bool is_away,
			int64_t now_ns);

/* Turns an initialized request into the question whether a node is well. */
void failover_ask(DistributedFs__FileRequest *request);

#endif
