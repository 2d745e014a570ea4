/* Keeps `restore --into` from exposing files. The directories above a file's
 * old path may have kept users out whom the new path would admit (STORAGE.md,
 * B14). */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_REACH_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_REACH_H

#include "client/cli/backup/restore_part.h"
#include "client/cli/backup/restore_tree.h"
#include "client/tree/place.h"

struct restore_move {
	const struct restore_part *part;
	const struct restore_node *base;
	struct manifest_entry *base_entry;
	uint32_t caller_uid;
};

/* Checks that restoring move->base to the new place `into` gives access to no
 * users who had none at the old place. is_top says that the destination is a
 * new or empty directory, into which only the restore writes. If such a
 * directory would admit more users, its manifest entry gets a narrower mode.
 * Any other destination that would admit more users is refused. Each change is
 * printed. After an error, handle_take_cause() gives the reason. */
RFS_MUST_USE enum rfs_err restore_reach_check(const struct restore_move *move,
					      const struct place *into,
					      bool is_top);

#endif
