/* Decides which deleted names come back.
 *
 * By default these are the names of the last deletion: the name that was
 * removed last, and all earlier ones back to a pause of UNDELETE_PAUSE_NS. A
 * shorter pause counts too if a program was creating files before it
 * (undelete_work.h). So a slow `rm -r` is one deletion, and what a program
 * removed before it stays deleted.
 *
 * Programs make and remove some names all the time. Those neither begin nor
 * prolong a deletion, and come back as follows, unless the user names them:
 *
 *	temporary files of editors	if they went during the deletion
 *	SQLite's journal and WAL	if they match their database
 *	SQLite's index, git's locks	never
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_UNDELETE_CHOICE_H
#define RAFTFS_CLIENT_CLI_FILES_UNDELETE_CHOICE_H

#include "client/cli/files/rollback.h"
#include "client/cli/files/undelete_tree.h"
#include "common/units.h"

/* If two names were removed further apart in time than this, they belong to
 * separate deletions by the user. The value equals a mount's default time limit
 * for a call that waits for the cluster. */
#define UNDELETE_PAUSE_NS (30 * NS_PER_SEC)
/* The value of since_ns that takes all that is kept. */
#define UNDELETE_SINCE_EVER_NS 1

struct undelete_choice {
	/* Input: restore all that was deleted since this cluster time. With 0,
	 * only the last deletion is restored. The caller sets this field, and
	 * zeroes the rest. */
	int64_t since_ns;

	/* The number of names chosen for restoring, including those that are
	 * back already. */
	uint64_t chosen_count;
	/* The number of deleted names that are not restored, because another
	 * file has that name now. */
	uint64_t taken_count;
	const struct undelete_name *taken; /* one of those */
	/* The number of names that stay deleted because they were removed
	 * before the chosen deletion. */
	uint64_t earlier_count;
	/* The newest of the removals counted in earlier_count happened after
	 * this cluster time. */
	int64_t earlier_ns;
	/* The number of names that a program seems to have removed in its
	 * normal work, and not a user. */
	uint64_t tidied_count;
	/* The oldest of the removals counted in tidied_count happened after
	 * this cluster time. */
	int64_t tidied_ns;
	/* The number of names that stay deleted, because more users could reach
	 * them than before. */
	uint64_t exposed_count;
	/* The number of chosen names that the undelete creates or changes. */
	uint64_t missing_count;
	/* The chosen name that was deleted first. NULL if there is none, or if
	 * a program's work shows that the deletion began with that name. */
	const struct undelete_name *first;
	uint64_t others_count; /* names that belong to other users */
	/* True if some program was creating files during the deletion. */
	bool overlaps_work;
	/* The chosen names, by their inode number in the earlier tree. */
	struct table sources;
};

/* Sets is_chosen in the names of the tree that are to be restored. tree->target
 * must be set. Prints the names that it refuses. Errors come only from the
 * cluster. Call undelete_choice_free() in any case, before the tree is freed.
 */
RFS_MUST_USE enum rfs_err undelete_choice_make(struct undelete_choice *choice,
					       struct undelete_tree *tree);
void undelete_choice_free(struct undelete_choice *choice);

/* Returns the callbacks through which rollback_run() restores the chosen names.
 * They point into *choice, which must stay valid. */
struct rollback_choice
undelete_choice_for_rollback(const struct undelete_choice *choice);

#endif
