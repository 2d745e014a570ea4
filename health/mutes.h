/* The mutes that the nodes report. Pure. A muted fault is still
 * found and recorded, but does not make the cluster degraded. proto/mute.h says
 * how mutes are stored. */
#ifndef RAFTFS_HEALTH_MUTES_H
#define RAFTFS_HEALTH_MUTES_H

#include "health/collect.h"
#include "health/faults.h"

/* The i-th mute, also one that has ended, by the storaged with the newest
 * state. NULL after the last. */
const DistributedFs__Mute *mutes_at(const struct collect_nodes *nodes,
				    size_t i);

/* By the clock of this host when the nodes were asked. */
bool mutes_has_ended(const struct collect_nodes *nodes,
		     const DistributedFs__Mute *mute);

/* Is this fault of that node muted now? A critical one never is. */
bool mutes_cover(const struct collect_nodes *nodes, enum fault_code code,
		 const char *node);

#endif
