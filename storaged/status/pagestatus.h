/* Builds a status of this node's raftd and timesyncd from their shared-memory
 * pages. storaged sends it to other nodes, which thus get it even when raftd's
 * own links are blocked.
 *
 * Both functions return memory that is valid until the next call. They return
 * NULL if the page does not exist, or if its writer is gone.
 */
#ifndef RAFTFS_STORAGED_STATUS_PAGESTATUS_H
#define RAFTFS_STORAGED_STATUS_PAGESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

/* Returns raftd's status, as far as its shared-memory page shows it. The result
 * has from_page set; control.proto says which fields are filled in that case.
 */
DistributedFs__RaftStatus *pagestatus_raft(const struct runtime *rt,
					   const struct members *members);
/* Returns timesyncd's status, as far as the clock page shows it. The result has
 * only the node, and the clock qualities and error bounds that programs on this
 * node read. */
DistributedFs__TimesyncStatus *pagestatus_clock(const struct runtime *rt);

#endif
