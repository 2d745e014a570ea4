/* The directory that a restore fills, and how far an earlier run has come.
 *
 *	EMPTY --open--> FILLING --filled--> WHOLE or PARTIAL --end--> no mark
 *
 * An extended attribute of the directory names the backup and the stage. While
 * it is FILLING, only the user who restores can enter it. So a later run may
 * trust the names that it finds there, and give them owners and set-id bits
 * (STORAGE.md, B3). The directory gets its own attributes after that stage.
 *
 * A single file goes into any directory in which its name is free. That
 * directory keeps its attributes, and gets no mark.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TARGET_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TARGET_H

#include "client/cli/cli.h"
#include "client/tree/handle.h"
#include "client/cli/backup/restore_part.h"
#include "client/cli/backup/restore_tree.h"

enum restore_stage {
	RESTORE_EMPTY,
	RESTORE_FILLING,
	RESTORE_WHOLE,	 /* all that belongs into the directory is there */
	RESTORE_PARTIAL, /* all but some that cannot be restored */
};

struct restore_target {
	struct handle dir;
	const char *path;
	const struct manifest_head *head;
	struct restore_part part;
	enum restore_stage found; /* by restore_target_open() */
	bool is_marked; /* false: this user may not; it cannot be continued */
};

/* Make or find the directory. It must be empty, or hold an unfinished restore
 * of this backup. path and last are borrowed. Each function returns CLI_OK, or
 * the exit code after the reason was printed. */
RFS_MUST_USE int restore_target_open(struct cli *cli, const char *path,
				     const struct manifest *last,
				     struct restore_part part,
				     struct restore_target *target);
/* Its second half, for a target of which dir, path and head are set. */
RFS_MUST_USE int restore_target_enter(struct restore_target *target);
RFS_MUST_USE int restore_target_filled(const struct restore_target *target,
				       bool is_whole);
RFS_MUST_USE int restore_target_end(const struct restore_target *target);
/* Instead of that for a single file: remove an ACL that it has inherited. */
RFS_MUST_USE int restore_target_end_file(const struct restore_target *target,
					 const struct restore_node *node);

/* Connect, and refuse a directory that no backup can fill. Changes nothing. */
RFS_MUST_USE int restore_target_probe(struct cli *cli, const char *path);

/* Let only the caller enter a directory, and let nothing inherit from it. */
RFS_MUST_USE enum rfs_err restore_target_make_private(struct handle *dir);

#endif
