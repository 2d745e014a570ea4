/* Restores a file or a tree from a snapshot or another earlier state, with
 * ordinary file operations.
 *
 * Files that have not changed are left alone. Each other file is first made as
 * a draft, which shares its data with the earlier file. The draft then replaces
 * the present file atomically. The tree as a whole does not change atomically;
 * an interrupted rollback can be run again.
 *
 * If a quota has no room for a draft, further passes follow. They overwrite or
 * remove the present file first, if the earlier file fits in its place.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_H

#include "client/cli/cli.h"
#include "client/cli/files/rollback_undo.h"
#include "client/tree/handle.h"

/* The changes that an undelete makes to a directory that exists. */
struct rollback_present {
	/* The directory that the choice has checked; 0 if there was none. */
	uint64_t ino;
	bool gets_quota;
	bool gets_attributes;
};

/* Callbacks with which `raftfs undelete` supplies the files to restore, which
 * come from several earlier states of the tree. These names are only added:
 * nothing is replaced or removed. The choice has made the check of
 * common/reach.h. Any thread may call the callbacks. */
struct rollback_choice {
	/* Lists, sorted, the names to restore from the directory `dir` of the
	 * earlier tree. Some files are "late": they must be restored after
	 * everything else below that directory. If is_late is true, only the
	 * late files are listed; if false, only the others. */
	enum rfs_err (*list)(const void *ctx, uint64_t dir, bool is_late,
			     struct listing *names);
	/* The file `ino` of the earlier tree may have to be restored as a hard
	 * link to an existing file. Returns that existing file's inode number,
	 * or 0 if no link is to be made. */
	uint64_t (*find_twin)(const void *ctx, uint64_t ino);
	/* Describes what has the name of the earlier directory `dir` now. */
	struct rollback_present (*find_present)(const void *ctx, uint64_t dir);
	const void *ctx;
};

struct rollback_order {
	struct handle source; /* the file or directory in the earlier tree */
	/* The directory that holds it there; not open for a path without a last
	 * name, and for an undelete. */
	struct handle source_dir;
	const char *path; /* the destination in the present tree */
	bool keeps_new;	  /* keep names that the earlier tree lacks */
	bool must_be_new; /* path must not exist */
	struct rollback_undo undo;
	/* Selects the names to restore, for an undelete. NULL restores the
	 * whole source. */
	const struct rollback_choice *choice;
};

/* On a terminal, counts what a restore of the whole tree would change, and asks
 * the user to confirm. Returns the exit code. */
RFS_MUST_USE int rollback_ask(struct cli *cli,
			      const struct rollback_order *order);

/* Restores order->source to order->path. Prints each failure, and a summary.
 * Returns the exit code. */
RFS_MUST_USE int rollback_run(struct cli *cli,
			      const struct rollback_order *order);

#endif
