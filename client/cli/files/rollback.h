/* Restores a file or a tree to its state at a moment (a snapshot or another
 * earlier tree), with ordinary changes.
 *
 * Files that have not changed are left alone. Each other file is made as a
 * draft, shares its data with the moment, and replaces the present one in one
 * step. The tree as a whole does not change in one step; a rollback that was
 * interrupted can be run again.
 *
 * If a quota has no room for a draft, further passes follow. They overwrite or
 * remove the present file first, if the earlier one fits in its place.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_H

#include "client/cli/cli.h"
#include "client/cli/files/rollback_undo.h"
#include "client/tree/handle.h"

/* A source that is put together from several moments, for an undelete. Its
 * names are only added: nothing is replaced or removed, and a directory that
 * exists keeps its attributes. Any thread may call the functions. */
struct rollback_choice {
	/* Lists, sorted, the names to add to a directory of the source. With
	 * is_late it lists the files that must appear only after all else below
	 * that directory. */
	enum rfs_err (*list)(const void *ctx, uint64_t dir, bool is_late,
			     struct listing *names);
	/* Returns the present inode to which the earlier file `ino` is to be
	 * hard-linked, or 0 if there is none. */
	uint64_t (*find_twin)(const void *ctx, uint64_t ino);
	const void *ctx;
};

struct rollback_order {
	struct handle source; /* the file or directory in the earlier tree */
	const char *path;     /* the destination in the present tree */
	bool keeps_new;	      /* keep names that the earlier tree lacks */
	bool must_be_new;     /* path must not exist */
	struct rollback_undo undo;
	/* NULL restores the whole source */
	const struct rollback_choice *choice;
};

/* On a terminal: counts what a restore of the whole tree would change, and
 * asks. Returns the exit code. */
RFS_MUST_USE int rollback_ask(struct cli *cli,
			      const struct rollback_order *order);

/* Prints each failure, and a summary. Returns the exit code. */
RFS_MUST_USE int rollback_run(struct cli *cli,
			      const struct rollback_order *order);

#endif
