/* Decides how much compaction the cluster can afford now (rule F25). */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_AFFORD_H
#define RAFTFS_STORAGED_CORE_COMPACTION_AFFORD_H

#include "storaged/core/compaction/plan.h"

/* A member, by its own word. */
struct afford_node {
	bool answers;	  /* else the rest is what it said before, or zero */
	bool keeps_freed; /* for a view: it may keep old chunk and copy */
	bool disk_full;
	uint64_t free_bytes;
};

/* The least need that is worth a rewrite; WASTE_NEEDS: none is. has_room:
 * enough of the members would store a chunk. */
enum waste_need afford_least(const struct afford_node *nodes, uint32_t count,
			     bool has_room, uint64_t reserve_bytes);

/* Clients make waste faster than it goes: compaction must not yield to them. */
bool afford_hurries(const struct waste_plan *plan);

/* The rest after a rewrite that took so long. demanded: clients were served
 * since the one before. */
int64_t afford_rest_ns(const struct waste_plan *plan, bool demanded,
		       int64_t took_ns);

#endif
