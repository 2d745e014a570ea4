/* Applies a command to a client's copy of its delegated directories
 * (delegations.h), by the rules of the state machine but without sessions or
 * log. The cluster gets the same result when the command arrives in a batch. */
#ifndef RAFTFS_STORAGED_CORE_LOCAL_APPLY_H
#define RAFTFS_STORAGED_CORE_LOCAL_APPLY_H

#include "storaged/core/apply.h"

struct rehearsal {
	const struct command *command; /* one that batch_takes() */
	uint64_t index;		       /* rises; the new version */
	int64_t ts_ns;
	uint64_t new_ino; /* for the inode that it makes */
};

/* kv holds the inodes and names that the command concerns. freed: memory for
 * the work, zero at first; its chunks are the caller's to free. result and
 * effects: as of machine_apply(). OK: the command was carried out, or refused
 * by result->err. Else the copy is of no use any more. */
RFS_MUST_USE enum rfs_err
local_apply(struct kv *kv, const struct rehearsal *what, struct freed *freed,
	    struct machine_result *result, struct machine_effects *effects);

#endif
