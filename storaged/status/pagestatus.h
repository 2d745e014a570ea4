/* The state of this node's raftd and timesyncd as their pages show it, for
 * other nodes: storaged can tell them when raftd's own links are blocked.
 *
 * Both return memory that is valid until the next call. NULL: there is no
 * such page, or its writer is gone. */
#ifndef RAFTFS_STORAGED_STATUS_PAGESTATUS_H
#define RAFTFS_STORAGED_STATUS_PAGESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

/* With from_page set: control.proto says which fields it has. */
DistributedFs__RaftStatus *pagestatus_raft(const struct runtime *rt,
					   const struct members *members);
/* Only the node, and the qualities and bounds that its programs read. */
DistributedFs__TimesyncStatus *pagestatus_clock(const struct runtime *rt);

#endif
