/* Answers OP_LEASES: the state of a session's lease, and which of some inodes
 * it has. A mount renews its trust in the lease with this read (rule K3). */
#ifndef RAFTFS_STORAGED_SERVER_LEASE_READS_H
#define RAFTFS_STORAGED_SERVER_LEASE_READS_H

#include "storaged/core/record/kv.h"
#include "storaged/request/request.h"

/* After OK, the request is answered. `index` is the log index of the state
 * `kv`. */
RFS_MUST_USE enum rfs_err lease_reads_answer(struct request *request,
					     struct kv *kv, uint64_t index);

#endif
