/* Checks which users can reach the files of restore --into. The directories of
 * their old place may have kept other users out (STORAGE.md, B14). */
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

/* Checks that the move gives no further users access. `into` is the new place
 * of the base directory. A top (restore_plan.h) that would admit more users
 * gets a narrower mode in its entry; a shared directory that would do so is
 * refused. Each change is printed. After an error, handle_take_cause() gives
 * the reason. */
RFS_MUST_USE enum rfs_err restore_reach_check(const struct restore_move *move,
					      const struct place *into,
					      bool is_top);

#endif
