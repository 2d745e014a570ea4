/* Tells the removals of a working program from a deletion.
 *
 * `rm -r` only removes names. A working program also makes files, or renames
 * them into place; that is called work here. Writes to an existing file, such
 * as a log, are no work. Nor is it of any weight if a program keeps making
 * files while old names go, because a deletion may run beside a program.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_UNDELETE_WORK_H
#define RAFTFS_CLIENT_CLI_FILES_UNDELETE_WORK_H

#include "client/cli/files/undelete_tree.h"

/* The names that went between one moment and the next. */
struct undelete_step {
	struct undelete_name *const *names;
	size_t count;
	int64_t end_ns; /* the cluster time of its last removal, or later */
};

/* names: sorted by their stamps. The step has those with the first stamp. */
struct undelete_step undelete_work_step(struct undelete_name *const *names,
					size_t count);

/* Call once, before the functions below. */
void undelete_work_sort(struct undelete_tree *tree);

enum undelete_work {
	UNDELETE_WORK_NONE,
	UNDELETE_WORK_GOES_ON,
	UNDELETE_WORK_ENDED, /* The tree has rested before the later name went.
			      */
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
