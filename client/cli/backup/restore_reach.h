/* Applies the check of common/reach.h to the restore of a backup. The
 * directories above a file in the backup may have kept users out whom those in
 * the cluster would admit (STORAGE.md, B15).
 *
 * Errors have their cause recorded as in handle.h. A refusal is PERM or EXIST.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_REACH_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_REACH_H

#include "client/cli/backup/restore_part.h"
#include "client/cli/backup/restore_tree.h"
#include "client/cli/gates.h"

struct restore_move {
	struct gates *gates;
	const struct restore_part *part;
	/* The name to check. Its parent is shared, unless it is the base. */
	struct restore_node *node;
	bool is_base; /* the node goes to the root, or to --into */
};

/* Reads the way to a directory that exists at `place`, and that the restore
 * shares with other users. */
RFS_MUST_USE enum rfs_err restore_reach_share(const struct restore_move *move,
					      const struct place *place);

/* Checks a new or empty directory, into which only the restore writes. `entry`
 * is the node's entry, which decides the permissions that the directory gets.
 * An empty directory keeps its own if the saved ones would open it wider,
 * unless an interrupted restore has left it (is_unfinished). The directory of
 * --into gets narrower ones instead of a refusal. Each change is printed. */
RFS_MUST_USE enum rfs_err restore_reach_top(const struct restore_move *move,
					    const struct place *place,
					    const char *path,
					    bool is_unfinished,
					    struct manifest_entry *entry);

/* Checks a file that is missing in a shared directory. */
RFS_MUST_USE enum rfs_err restore_reach_file(const struct restore_move *move);

#endif
