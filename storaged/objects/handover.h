/* Transfers the leadership to another voter if this leader cannot use the
 * object store and that voter can. The reason is that only the leader uploads.
 * core/objects/upload_stall.h decides when. */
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
	/* id of the node that was asked whether it can use the object store and
	 * has not answered, or 0 */
	uint32_t asked;
};

/* Call it once a second. */
void handover_tick(struct handover *handover, bool leads);

#endif
