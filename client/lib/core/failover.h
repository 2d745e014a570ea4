/* Decides when a client that runs on a node fails over to another node, and
 * when it returns to its own (rule F42).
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
 * This file does no I/O. Its caller (client/lib/channel.c, or the simulator)
 * runs the searches and the health checks. To inflight.h, all links are those
 * of one node. Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_FAILOVER_H
#define RAFTFS_CLIENT_LIB_CORE_FAILOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/core/inflight.h"
#include "common/units.h"

/* The time limit of a search for another node, and of a health check of the
 * client's own node. */
#define FAILOVER_ASK_NS NS_PER_SEC

/* The failover state of a client that runs on a node. It starts zeroed. */
struct failover {
	/* True while the client uses another node than its own. May be read
	 * without the caller's lock. */
	_Atomic bool is_away;
	/* The caller sets this once the client has tried its own node. No
	 * search for another node begins before that. */
	bool has_tried_home;
	int64_t moved_ns;
	int64_t hold_ns;
	/* Before this time, the client does not leave a node to which its
	 * connection is still open. */
	int64_t stay_ns;
	/* The earliest time of the next search for another node. */
	int64_t search_ns;
	int64_t search_pause_ns;
	/* When the next check of the client's own node is due. */
	int64_t check_ns;
	/* All health checks of the client's own node have passed since this
	 * time; 0 if the last check failed. */
	int64_t well_ns;
};

/* Returns when to search for another node, or INT64_MAX if there is no reason
 * to. */
int64_t failover_search_due_ns(const struct failover *failover,
			       const struct inflight *inflight);
/* Call when a search has found no other healthy node. */
void failover_search_failed(struct failover *failover, int64_t now_ns);

bool failover_is_check_due(const struct failover *failover, int64_t now_ns);
/* Call with the result of the last health check of the client's own node.
 * Returns true if the client should go back to that node now. */
bool failover_checked(struct failover *failover,
		      const struct inflight *inflight, bool is_well,
		      int64_t now_ns);

/* Call when the client has a new connection. is_away is true if it leads to
 * another node than the client's own. */
void failover_connected(struct failover *failover, bool is_away,
			int64_t now_ns);

/* Turns an initialized request into a health check of the node that receives
 * it. */
void failover_ask(DistributedFs__FileRequest *request);

#endif
