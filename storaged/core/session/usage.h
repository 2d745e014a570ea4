/* Counts the sessions of each user, and the inodes that these hold open. */
#ifndef RAFTFS_STORAGED_CORE_SESSION_USAGE_H
#define RAFTFS_STORAGED_CORE_SESSION_USAGE_H

#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"
#include "storaged/core/record/kv.h"

struct usage {
	uint64_t sessions;
	uint64_t open_files; /* not looked for beyond files_max */
};

/* Of the sessions with this label; of all when label.data is NULL. Looks at
 * every session, and at most files_max of their open files. */
RFS_MUST_USE enum rfs_err usage_count(struct kv *kv, struct bytes label,
				      uint64_t files_max, struct usage *usage);

#endif
