/* Reads the mutes that the nodes report. A mute is an administrator's order to
 * ignore a fault. A muted fault is still found and recorded, but does not make
 * the cluster degraded. proto/mute.h says how mutes are stored. The functions
 * do no I/O. */
#ifndef RAFTFS_HEALTH_MUTES_H
#define RAFTFS_HEALTH_MUTES_H

#include "health/collect.h"
#include "health/faults.h"

/* Returns the i-th mute that the storaged with the newest state reports, or
 * NULL after the last. Mutes that have ended are included. */
const DistributedFs__Mute *mutes_at(const struct collect_nodes *nodes,
				    size_t i);

/* Returns true if the mute had expired when the nodes were asked, by this
 * host's wall clock. */
bool mutes_has_ended(const struct collect_nodes *nodes,
		     const DistributedFs__Mute *mute);

/* Is this fault of `node` muted now? A critical fault is never muted. */
bool mutes_cover(const struct collect_nodes *nodes, enum fault_code code,
		 const char *node);

#endif
