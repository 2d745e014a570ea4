/* A holder's batches to the cluster: held changes when they are due or wanted,
 * renewals of the lease, and the return of the hold (holder.h).
 *
 * One request is in flight at a time. It is a mutation that passes no barrier.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_HOLDER_FLUSH_H
#define RAFTFS_CLIENT_MOUNT_CORE_HOLDER_FLUSH_H

#include "client/mount/core/holder.h"

/* True: send *request, which was initialized; its data stays until
 * holder_flush_heard(). False: call again at *due_raw_ns (INT64_MAX: never), or
 * at HOLDER_FLUSH. */
bool holder_flush_next(struct holder *holder, struct holder_now now,
		       DistributedFs__FileRequest *request,
		       int64_t *due_raw_ns);

/* The result of that request; reply counts only with RFS_ERR_OK. True: the hold
 * is lost, and the kernel's pages may show data that the cluster lacks. */
bool holder_flush_heard(struct holder *holder, struct holder_now now,
			enum rfs_err err,
			const DistributedFs__FileReply *reply);

/* Must a poll for recalls be open (recall.h)? */
bool holder_listens(const struct holder *holder);

/* The poll has named a hold. */
void holder_recalled(struct holder *holder, struct holder_now now,
		     uint64_t number);

#endif
