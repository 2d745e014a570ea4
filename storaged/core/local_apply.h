/* Applies a command to a client's copy of its delegated directories
 * (delegations.h), by the rules of the state machine but without sessions or
 * log. The cluster gets the same result when the command arrives in a batch. */
#ifndef RAFTFS_STORAGED_CORE_LOCAL_APPLY_H
#define RAFTFS_STORAGED_CORE_LOCAL_APPLY_H

#include "storaged/core/apply.h"

struct rehearsal {
	/* the change; batch_takes() must accept it */
	const struct command *command;
	/* Takes the place of the log index, and becomes the version of the
	 * inodes that the command changes. It must rise with each command. */
	uint64_t index;
	int64_t ts_ns;
	uint64_t new_ino; /* the number for the inode that the command makes */
};

/* `kv` must hold the inodes and names that the command concerns. `freed` is
 * scratch memory, zeroed before the first call; the caller frees freed->chunks.
 * `result` and `effects` are as for machine_apply().
 *
 * Returns OK if the command was applied, or was refused with result->err. After
 * any other return value the copy is unusable.
 */
RFS_MUST_USE enum rfs_err
local_apply(struct kv *kv, const struct rehearsal *what, struct freed *freed,
	    struct machine_result *result, struct machine_effects *effects);

#endif
