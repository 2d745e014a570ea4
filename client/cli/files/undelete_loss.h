/* Finds out whether a deletion began before the window does, so that its first
 * part is no longer kept (STORAGE.md, V31).
 *
 * The window loses deleted files only at its old end. Its oldest tree still
 * shows that names were being removed: a directory's mtime is then later than
 * the arrival of each name in it. Such a removal belongs to the deletion if it
 * precedes the first kept removal by less than UNDELETE_PAUSE_NS. The name may
 * also have been renamed, so the loss is only probable. If a later change has
 * wiped out that trace, the functions report a doubt.
 *
 * The functions change *loss only if they find one. It must be zeroed before.
 * Errors come from the cluster.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_UNDELETE_LOSS_H
#define RAFTFS_CLIENT_CLI_FILES_UNDELETE_LOSS_H

#include "client/cli/files/undelete_choice.h"

struct undelete_loss {
	char *dir; /* a directory that has lost names; NULL if none is lost */
	/* The cluster times of the last such removal, and of the window's
	 * oldest tree. */
	int64_t removed_ns, oldest_ns;
	/* `dir` got a new name or new attributes at removed_ns. That hides
	 * whether it had lost names just before. */
	bool is_doubt;
	/* An older snapshot has the names that existed at its time. */
	bool has_snapshot;
	/* An interrupted undelete has left `dir` unfinished, and the earlier
	 * trees with its names have ended since. The times are 0. */
	bool is_unfinished;
};

/* Checks the deletion that an undelete has chosen. If it has found no deleted
 * file at all, any removal before the window counts. */
RFS_MUST_USE enum rfs_err
undelete_loss_of_choice(const struct undelete_tree *tree,
			const struct undelete_choice *choice,
			struct undelete_loss *loss);

/* Checks the deletions that `raftfs history` lists for the directory `path`.
 * The list is sorted by stamp_ns. */
RFS_MUST_USE enum rfs_err
undelete_loss_of_list(struct raftfs *fs, const char *path,
		      const struct version_list *deleted,
		      struct undelete_loss *loss);

/* Prints one line on stderr. loss->dir must be set. */
void undelete_loss_print(const struct undelete_loss *loss);
void undelete_loss_free(struct undelete_loss *loss);

#endif
