/* Polls the consensus page, raftd's shared memory, to learn which node leads
 * and so defines the cluster's time. */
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

/* Reads raftd's page. If leader, epoch or this node's role has changed, returns
 * true and fills *event for the core, except for its raw_ns.
 *
 * The page defines the cluster's time as an offset from the leader's raw clock.
 * A jump (disruption) of that clock makes the offset wrong. `disruptions` is
 * timesyncd's count of such jumps, and the page's lease_disruptions is the
 * count that raftd has seen. This node counts as the leader only while the two
 * are equal. A revoked or superseded page means that no leader is known here.
 */
bool watch_poll(struct watch *watch, uint32_t disruptions,
		struct timesync_event *event);

/* Returns true if a leader is known, and nothing was committed during the last
 * polls. */
bool watch_is_calm(const struct watch *watch);

#endif
