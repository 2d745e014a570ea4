/* The core's batches to the cluster: delegated changes when they are due or
 * wanted, renewals of the lease, and the return of the delegation
 * (deleg_core.h).
 *
 * One request is in flight at a time. It is a mutation that passes no barrier.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_FLUSH_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_FLUSH_H

#include "client/mount/core/deleg_core.h"

/* True: send *request, which was initialized; its data stays until
 * deleg_core_flush_heard(). False: call again at *due_raw_ns (INT64_MAX:
 * never), or at DELEG_CORE_FLUSH. */
bool deleg_core_flush_next(struct deleg_core *core, struct deleg_core_now now,
			   DistributedFs__FileRequest *request,
			   int64_t *due_raw_ns);

/* Must changes at the node wait, although no delegated change does? They must
 * until the cluster has said that cached data may still be sent (H13). */
bool deleg_core_flush_bars(struct deleg_core *core, struct deleg_core_now now);

/* The result of that request; reply may be NULL after an error. */
void deleg_core_flush_heard(struct deleg_core *core, struct deleg_core_now now,
			    enum rfs_err err,
			    const DistributedFs__FileReply *reply);

/* Must a poll for recalls be open (recall.h)? */
bool deleg_core_listens(const struct deleg_core *core);

/* The poll has named a delegation. */
void deleg_core_recalled(struct deleg_core *core, struct deleg_core_now now,
			 const struct recall_notice *notice);

#endif
