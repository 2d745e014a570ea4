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
	bool has_tried_home;  /* set by the host; no search comes before */
	int64_t moved_ns;
	int64_t hold_ns;
	int64_t stay_ns;   /* a link that is open is not left before */
	int64_t search_ns; /* not before */
	int64_t search_pause_ns;
	int64_t check_ns; /* the next check of its own node is due */
	int64_t well_ns;  /* all checks have passed since; 0: not the last */
};

/* When to search for another node; INT64_MAX: there is no reason. */
int64_t failover_search_due_ns(const struct failover *failover,
			       const struct inflight *inflight);
/* No other node has proved to be well. */
void failover_search_failed(struct failover *failover, int64_t now_ns);

bool failover_is_check_due(const struct failover *failover, int64_t now_ns);
/* The result of the previous check. True: return now. */
bool failover_checked(struct failover *failover,
		      const struct inflight *inflight, bool is_well,
		      int64_t now_ns);

/* The client has a new link. */
void failover_connected(struct failover *failover, bool is_away,
			int64_t now_ns);

/* Makes an initialized request the question whether a node is well. */
void failover_ask(DistributedFs__FileRequest *request);

#endif
