/* Prepares a directory that a restore fills, and records the progress, so that
 * an interrupted restore can continue.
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
	RESTORE_WHOLE, /* all entries of the directory were restored */
	/* The restore has finished, but some entries could not be restored. */
	RESTORE_PARTIAL,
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
	/* A checksum of the --only paths below the directory; 0 if all its
	 * names are restored. */
	uint64_t paths_key;
	/* How far an earlier, interrupted restore has come with this directory.
	 */
	enum restore_stage found;
	/* False if this user may not set the extended attribute that records
	 * the restore's progress. An interrupted restore then cannot continue.
	 */
	bool is_marked;
};

/* Returns true if the directory looks as if a restore, of any backup, has begun
 * to fill it and has not finished. */
bool restore_target_is_unfinished(const struct restore_target *target);

/* Returns true, and prints a message, if this directory is incomplete in the
 * backup. That is so if an earlier restore was still filling it when the backup
 * was made. `backups` may be NULL. */
bool restore_target_say_saved_unfinished(const struct manifest_entry *dir,
					 const struct backup_list *backups);

/* Each function returns CLI_OK, or the exit code after the reason was printed.
 * restore_target_make() creates target->dir, whose name must be free. */
RFS_MUST_USE int restore_target_make(struct restore_target *target,
				     const struct handle *parent,
				     const char *name);
/* Checks that the directory is empty, or holds an unfinished restore of the
 * same names. The check changes nothing. restore_target_enter() does this check
 * too. */
RFS_MUST_USE int restore_target_check(struct restore_target *target);
RFS_MUST_USE int restore_target_enter(struct restore_target *target);
RFS_MUST_USE int restore_target_filled(const struct restore_target *target,
				       bool is_whole);
/* Removes the extended attribute that marks the directory as being restored.
 * `saved` is the directory's entry in the backup. If that entry has such a mark
 * itself, the attribute stays. */
RFS_MUST_USE int restore_target_end(const struct restore_target *target,
				    const struct manifest_entry *saved);

/* Connects to the cluster, and fails if no backup at all could be restored into
 * the directory `path`. Changes nothing. */
RFS_MUST_USE int restore_target_probe(struct cli *cli, const char *path);

/* Lets only the caller enter a directory, and keeps new files from inheriting
 * attributes from it. */
RFS_MUST_USE enum rfs_err restore_target_make_private(struct handle *dir);
/* Remove the ACL that a new file has inherited from its directory. */
RFS_MUST_USE enum rfs_err restore_target_disinherit(const struct handle *file);

#endif
