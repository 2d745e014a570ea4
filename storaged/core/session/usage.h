/* Counts the sessions of each user, and the inodes that these hold open. */
#ifndef RAFTFS_STORAGED_CORE_SESSION_USAGE_H
#define RAFTFS_STORAGED_CORE_SESSION_USAGE_H

#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"
#include "storaged/core/record/kv.h"

struct usage {
	uint64_t sessions;
	uint64_t open_files; /* counted only up to files_max */
};

/* Counts the sessions with this label (client name) and their open files; all
 * sessions if label.data is NULL. It reads every session's record, and at most
 * files_max records of open files. */
RFS_MUST_USE enum rfs_err usage_count(struct kv *kv, struct bytes label,
				      uint64_t files_max, struct usage *usage);

#endif
