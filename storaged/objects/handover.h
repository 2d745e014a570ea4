/* Only the leader uploads. So a leader that cannot use the object store hands
 * its leadership to a voter that can. core/objects/upload_stall.h decides
 * when. */
#ifndef RAFTFS_STORAGED_OBJECTS_HANDOVER_H
#define RAFTFS_STORAGED_OBJECTS_HANDOVER_H

#include "storaged/bucket/store_probe.h"
#include "storaged/core/objects/upload_stall.h"

struct handover {
	/* The caller sets the first three fields, and zeroes the rest. */
	const struct objects_deps *deps;
	struct cluster *cluster;
	struct raftd_link *raftd_link;

	struct upload_stall stall;
	uint32_t asked; /* the node whose answer is awaited, or 0 */
};

/* Call it once a second. */
void handover_tick(struct handover *handover, bool leads);

#endif
