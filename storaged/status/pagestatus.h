/* The state of this node's raftd and timesyncd as their pages show it, for
 * other nodes: storaged can report this state even when raftd's own links are
 * blocked.
 *
 * Both return memory that is valid until the next call. They return NULL if
 * there is no such page, or if its writer is gone.
 */
#ifndef RAFTFS_STORAGED_STATUS_PAGESTATUS_H
#define RAFTFS_STORAGED_STATUS_PAGESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

/* The result has from_page set. control.proto says which fields are filled in
 * that case. */
DistributedFs__RaftStatus *pagestatus_raft(const struct runtime *rt,
					   const struct members *members);
/* The result has only the node, and the qualities and bounds that the node's
 * programs read. */
DistributedFs__TimesyncStatus *pagestatus_clock(const struct runtime *rt);

#endif
