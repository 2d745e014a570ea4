/* Decides which deleted names come back.
 *
 * By default these are the names of the last deletion: the name that went last,
 * and all before it up to a pause of UNDELETE_PAUSE_NS, or up to a shorter rest
 * that follows work (undelete_work.h). So a slow `rm -r` is one deletion, and
 * what a program removed before it stays deleted.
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

/* By default, a mount fails a call that has waited so long for the cluster. */
#define UNDELETE_PAUSE_NS (30 * NS_PER_SEC)

struct undelete_choice {
	/* 0: the last deletion. Else all that was deleted since this cluster
	 * time. The caller sets it, and zeroes the rest. */
	int64_t since_ns;

	uint64_t chosen_count;	/* also those that are back already */
	uint64_t taken_count;	/* Another file has the name now. */
	uint64_t earlier_count; /* They went before the deletion. */
	int64_t earlier_ns;	/* The last of those went after this time. */
	uint64_t tidied_count;	/* A working program seems to have removed them.
				 */
	int64_t tidied_ns;	/* The first of those went after this time. */
	uint64_t others_count;	/* They belong to other users. */
	bool overlaps_work;	/* Files were made during the deletion. */
	struct table sources;	/* chosen names, by their source inode */
};

/* Marks the names in the tree, which must have a target. An error is one of the
 * cluster. Call undelete_choice_free() in any case, before the tree is freed.
 */
RFS_MUST_USE enum rfs_err undelete_choice_make(struct undelete_choice *choice,
					       struct undelete_tree *tree);
void undelete_choice_free(struct undelete_choice *choice);

/* The result borrows the choice. */
struct rollback_choice
undelete_choice_for_rollback(const struct undelete_choice *choice);

#endif
