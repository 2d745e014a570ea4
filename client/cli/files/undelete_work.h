/* Distinguishes the removals that a program makes in its normal work from a
 * user's deletion.
 *
 * `rm -r` only removes names. A working program also makes files, or renames
 * them into place; only that is called *work* here. Writes to an existing file,
 * such as a log, are no work. A deletion may also run beside an unrelated
 * program. So work is ignored if a program keeps making files while old names
 * are removed.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_UNDELETE_WORK_H
#define RAFTFS_CLIENT_CLI_FILES_UNDELETE_WORK_H

#include "client/cli/files/undelete_tree.h"

/* The cluster keeps earlier states of the tree at intervals. A step is the set
 * of names that were removed between two consecutive states. */
struct undelete_step {
	struct undelete_name *const *names;
	size_t count;
	/* The cluster time of the last of these removals, or a later time. */
	int64_t end_ns;
};

/* A step is a group of names that were removed between the same two kept states
 * of the tree. Returns the step that begins with names[0]. `names` must be
 * sorted by then.stamp_ns, the time of the last state that has the name. */
struct undelete_step undelete_work_step(struct undelete_name *const *names,
					size_t count);

/* Sorts tree->changes, and groups changes that follow each other closely into
 * series. Call it once, before the functions below. */
void undelete_work_sort(struct undelete_tree *tree);

enum undelete_work {
	UNDELETE_WORK_NONE,
	UNDELETE_WORK_GOES_ON,
	/* A program created files between the two removals, but it had stopped
	 * before the later removal. */
	UNDELETE_WORK_ENDED,
};

/* Tells whether a program was creating or renaming files between the removals
 * of `step` and the removal of `later`. */
enum undelete_work undelete_work_between(struct undelete_tree *tree,
					 const struct undelete_step *step,
					 const struct undelete_name *later);

/* Returns true if a program has probably removed the names of `step` as part of
 * its normal work. The sign of that is a short burst of files created or
 * renamed below `dir`, at the time of the removals. */
bool undelete_work_explains(struct undelete_tree *tree,
			    const struct undelete_step *step,
			    const struct undelete_name *dir);

#endif
