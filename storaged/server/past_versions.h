/* Answers the requests that search the kept past states of the tree
 * (core/snapshot/versions.h). OP_VERSIONS lists the earlier versions of a path.
 * OP_LOST_NAMES lists the names that a directory had earlier and lacks now. */
#ifndef RAFTFS_STORAGED_SERVER_PAST_VERSIONS_H
#define RAFTFS_STORAGED_SERVER_PAST_VERSIONS_H

#include "storaged/core/record/kv.h"
#include "storaged/request/request.h"
#include "storaged/server/held_reads.h"

/* Answers the request from `kv`. After an error, the caller must answer it.
 * Returns BUSY if a mount must first return its delegation of one of the
 * directories. */
RFS_MUST_USE enum rfs_err past_versions_answer(struct request *request,
					       struct kv *kv,
					       const struct held_reads *held);

#endif
