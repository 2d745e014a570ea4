/* Decides what the delegation's core sends to the cluster: batches of delegated
 * changes when they are due or awaited, renewals of the lease, and the return
 * of the delegation (deleg_core.h).
 *
 * One request is in flight at a time. The driver sends it as a mutation,
 * without deleg_core_barrier_begin(). The core also gives readers their turns
 * (deleg_turn.h).
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_FLUSH_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_FLUSH_H

#include "client/mount/core/deleg_core.h"

/* Fills in *request, which the caller has initialized, and returns true if
 * there is something to send. The request's data stays valid until
 * deleg_core_flush_heard(). After false, call again at the effect
 * DELEG_CORE_FLUSH, or at *due_raw_ns unless that is INT64_MAX. */
bool deleg_core_flush_next(struct deleg_core *core, struct deleg_core_now now,
			   DistributedFs__FileRequest *request,
			   int64_t *due_raw_ns);

/* Returns true if changes that bypass the delegation must wait, even though no
 * delegated change is unsent. That happens when the cluster may have revoked
 * the delegation. The mount then first asks the cluster whether the data in the
 * write cache may still be sent (H13). */
bool deleg_core_flush_bars(struct deleg_core *core, struct deleg_core_now now);

/* Reports the result of the request from deleg_core_flush_next(). `reply` may
 * be NULL after an error. */
void deleg_core_flush_heard(struct deleg_core *core, struct deleg_core_now now,
			    enum rfs_err err,
			    const DistributedFs__FileReply *reply);

/* Only for deleg_core_create.c, whose request carries a batch. The first
 * function returns true, and sets *parts, if all unsent changes can go into one
 * such request now. No other batch is then sent until the second function
 * reports the result. After an error, the parts are sent again. */
RFS_MUST_USE bool deleg_core_flush_lend(struct deleg_core *core,
					struct deleg_core_now now,
					struct bytes *parts);
void deleg_core_flush_lent(struct deleg_core *core, struct deleg_core_now now,
			   enum rfs_err err,
			   const DistributedFs__FileReply *reply);

/* Returns true while the mount must poll for the recall of a directory
 * delegation (recall.h). */
bool deleg_core_listens(const struct deleg_core *core);

/* Call when the poll for recalls has brought the recall of a delegation. */
void deleg_core_recalled(struct deleg_core *core, struct deleg_core_now now,
			 const struct recall_notice *notice);

#endif
