/* A directory that a restore fills, and how far an earlier run has come.
 *
 *	EMPTY --enter--> FILLING --filled--> WHOLE or PARTIAL --end--> no mark
 *
 * The *mark*, an extended attribute of the directory, names the backup and the
 * stage. While it is FILLING, only the user who restores can enter it. So a
 * later run may trust the names that it finds there, and give them owners and
 * set-id bits (STORAGE.md, B3). The directory gets its own attributes after
 * that stage.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TARGET_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_TARGET_H

#include "client/cli/cli.h"
#include "client/tree/handle.h"
#include "client/cli/backup/backup_list.h"

enum restore_stage {
	RESTORE_EMPTY,
	RESTORE_FILLING,
	RESTORE_WHOLE,	 /* all entries of the directory were restored */
	RESTORE_PARTIAL, /* all but some entries that cannot be restored */
};

struct restore_target {
	struct handle dir;
	const char *path;
	const struct manifest_head *head;
	/* Only used for advice in messages; may be NULL. */
	const struct backup_list *backups;
	/* The directory's inode number in the backup; 0 in a restore of the
	 * whole tree. */
	uint64_t only_ino;
	/* A checksum of the named paths below the directory; 0 if all its names
	 * are restored. */
	uint64_t paths_key;
	enum restore_stage found; /* the stage that an earlier run has left */
	/* False if this user may not set the mark. An interrupted restore then
	 * cannot continue. */
	bool is_marked;
};

/* Does the directory look like the work of any restore that has not ended? */
bool restore_target_is_unfinished(const struct restore_target *target);

/* Returns true, and prints a message, if the backup has saved this directory
 * while a restore was filling it. `backups` may be NULL. */
bool restore_target_say_saved_unfinished(const struct manifest_entry *dir,
					 const struct backup_list *backups);

/* Each function returns CLI_OK, or the exit code after the reason was printed.
 * restore_target_make() creates target->dir, whose name must be free. */
RFS_MUST_USE int restore_target_make(struct restore_target *target,
				     const struct handle *parent,
				     const char *name);
/* The directory must be empty, or hold an unfinished restore of the same names.
 * The check changes nothing. restore_target_enter() does the check too. */
RFS_MUST_USE int restore_target_check(struct restore_target *target);
RFS_MUST_USE int restore_target_enter(struct restore_target *target);
RFS_MUST_USE int restore_target_filled(const struct restore_target *target,
				       bool is_whole);
/* Removes the mark, unless the directory had a mark when it was saved. */
RFS_MUST_USE int restore_target_end(const struct restore_target *target,
				    const struct manifest_entry *saved);

/* Connects, and refuses a directory into which no backup could be restored.
 * Changes nothing. */
RFS_MUST_USE int restore_target_probe(struct cli *cli, const char *path);

/* Let only the caller enter a directory, and let nothing inherit from it. */
RFS_MUST_USE enum rfs_err restore_target_make_private(struct handle *dir);
/* Remove the ACL that a new file has inherited from its directory. */
RFS_MUST_USE enum rfs_err restore_target_disinherit(const struct handle *file);

#endif
