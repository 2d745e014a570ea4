/* The answer to "raftfs client list". */
#ifndef RAFTFS_STORAGED_ENROLL_CLIENT_LIST_H
#define RAFTFS_STORAGED_ENROLL_CLIENT_LIST_H

#include "storaged/auth/roll.h"
#include "storaged/runtime.h"

/* Fills *reply with the remote clients: first those of raftfs.conf, then those
 * in the replicated state, sorted by name. *reply points into static memory,
 * which is valid until the next call. */
RFS_MUST_USE enum rfs_err client_list_fill(const struct runtime *rt,
					   const struct roll *roll,
					   struct kv *kv,
					   DistributedFs__EnrollReply *reply);

#endif
