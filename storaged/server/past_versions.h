/* Answers OP_VERSIONS and OP_LOST_NAMES (core/snapshot/versions.h). */
#ifndef RAFTFS_STORAGED_SERVER_PAST_VERSIONS_H
#define RAFTFS_STORAGED_SERVER_PAST_VERSIONS_H

#include "storaged/core/record/kv.h"
#include "storaged/request/recalls.h"
#include "storaged/request/request.h"

/* Ends the request, unless it returns an error. Returns BUSY if a delegation of
 * one of the directories is being recalled. */
RFS_MUST_USE enum rfs_err past_versions_answer(struct request *request,
					       struct kv *kv,
					       struct recalls *recalls);

#endif
