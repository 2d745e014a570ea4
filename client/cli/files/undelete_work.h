/* Distinguishes the removals that a program makes in its normal work from a
 * user's deletion.
 *
 * `rm -r` only removes names. A working program also makes files, or renames
 * them into place; that is called work here. Writes to an existing file, such
 * as a log, are no work. Work is also ignored if a program keeps making files
 * while old names are removed, because a deletion may run at the same time as
 * that program.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_UNDELETE_WORK_H
#define RAFTFS_CLIENT_CLI_FILES_UNDELETE_WORK_H

#include "client/cli/files/undelete_tree.h"

/* The names that were removed between one moment and the next. */
struct undelete_step {
	struct undelete_name *const *names;
	size_t count;
	int64_t end_ns; /* the cluster time of its last removal, or later */
};

/* Returns the step of the leading names that have the same stamp. `names` must
 * be sorted by stamp. */
struct undelete_step undelete_work_step(struct undelete_name *const *names,
					size_t count);

/* Call once, before the functions below. */
void undelete_work_sort(struct undelete_tree *tree);

enum undelete_work {
	UNDELETE_WORK_NONE,
	UNDELETE_WORK_GOES_ON,
	/* There was work, and then a pause before the later name was
	 * removed. */
	UNDELETE_WORK_ENDED,
};

/* Was there work from the end of the step until the last moment of `later`? */
enum undelete_work undelete_work_between(struct undelete_tree *tree,
					 const struct undelete_step *step,
					 const struct undelete_name *later);

/* Was there a short piece of work below `dir` just when the step ended? */
bool undelete_work_explains(struct undelete_tree *tree,
			    const struct undelete_step *step,
			    const struct undelete_name *dir);

#endif
