/* Answers OP_LEASES. A lease is a session's right to cache some inodes. The
 * answer has the state of the session's lease, and says which of the inodes in
 * the request it covers. A mount repeats this read in order to go on trusting
 * its lease (rule K3). */
#ifndef RAFTFS_STORAGED_SERVER_LEASE_READS_H
#define RAFTFS_STORAGED_SERVER_LEASE_READS_H

#include "storaged/core/record/kv.h"
#include "storaged/request/request.h"

/* Answers the request from the state `kv`, whose log index is `index`. After an
 * error, the caller must answer the request. */
RFS_MUST_USE enum rfs_err lease_reads_answer(struct request *request,
					     struct kv *kv, uint64_t index);

#endif
