/* Watching the consensus page: who leads, and which timeline is in force. */
#ifndef RAFTFS_TIMESYNCD_PEERS_WATCH_H
#define RAFTFS_TIMESYNCD_PEERS_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "shm/conspage.h"
#include "timesyncd/core/timesync.h"

struct watch {
	const struct conspage *page; /* NULL until the page is handed out */
	/* True once the next three fields have been reported to the clock core.
	 */
	bool told;
	uint32_t leader;
	uint64_t epoch;
	bool self;
	uint64_t commit_index;
	uint32_t same_count; /* polls in a row that found no change */
};

/* Switches to another consensus page. `fd` is borrowed. Errors: VERSION, IO. */
RFS_MUST_USE enum rfs_err watch_page(struct watch *watch, int fd);
void watch_fini(struct watch *watch);

/* Reads the page. If leader, epoch or this node's role has changed, returns
 * true and fills *event for the core, except for its raw_ns.
 *
 * The page ties the timeline to the leader's raw clock, and a disruption of
 * that clock breaks the tie. So this node counts as the leader only while the
 * page's lease_disruptions equals `disruptions`, the counter that timesyncd
 * publishes. Equal counters show that raftd has seen the latest disruption. A
 * revoked or superseded page means that no leader is known here.
 */
bool watch_poll(struct watch *watch, uint32_t disruptions,
		struct timesync_event *event);

/* Returns true if a leader is known, and nothing was committed during the last
 * polls. */
bool watch_is_calm(const struct watch *watch);

#endif
