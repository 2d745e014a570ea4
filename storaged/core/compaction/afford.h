/* Decides how much compaction the cluster can afford now. A copy takes space
 * before it frees any, so compaction is limited on full disks (rule F25). */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_AFFORD_H
#define RAFTFS_STORAGED_CORE_COMPACTION_AFFORD_H

#include "storaged/core/compaction/plan.h"

/* What a member reports about itself. */
struct afford_node {
	/* True if the member answers. If false, the other fields are from an
	 * earlier report, or zero. */
	bool answers;
	/* A running backup keeps freed chunks on this member's disk, so
	 * compaction frees no space there. */
	bool keeps_freed;
	bool disk_full;
	uint64_t free_bytes;
};

/* Returns the lowest urgency at which compaction may rewrite data now, or
 * WASTE_NEEDS if it may rewrite nothing. has_room is true if enough members
 * would accept a new chunk. */
enum waste_need afford_least(const struct afford_node *nodes, uint32_t count,
			     bool has_room, uint64_t reserve_bytes);

/* Returns true if clients leave unused bytes in chunks faster than compaction
 * frees them. Compaction must then not pause to leave time for clients. */
bool afford_hurries(const struct waste_plan *plan);

/* Returns how long to pause after a rewrite that took took_ns. `demanded` is
 * true if clients were served since the previous rewrite. */
int64_t afford_rest_ns(const struct waste_plan *plan, bool demanded,
		       int64_t took_ns);

#endif
