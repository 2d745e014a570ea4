/* The mutes that the nodes report. Pure. A muted fault is still
 * found and recorded, but does not make the cluster degraded. proto/mute.h says
 * how mutes are stored. */
#ifndef RAFTFS_HEALTH_MUTES_H
#define RAFTFS_HEALTH_MUTES_H

#include "health/collect.h"
#include "health/faults.h"

/* Returns the i-th mute that the storaged with the newest state reports, or
 * NULL after the last. Mutes that have ended are included. */
const DistributedFs__Mute *mutes_at(const struct collect_nodes *nodes,
				    size_t i);

/* Compares the mute's end with this host's clock at the time when the nodes
 * were asked. */
bool mutes_has_ended(const struct collect_nodes *nodes,
		     const DistributedFs__Mute *mute);

/* Is this fault of `node` muted now? A critical fault is never muted. */
bool mutes_cover(const struct collect_nodes *nodes, enum fault_code code,
		 const char *node);

#endif
