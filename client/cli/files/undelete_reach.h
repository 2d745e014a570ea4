/* Applies the check of common/reach.h to an undelete, and decides what becomes
 * of directories that were deleted and made again.
 *
 *	made again by			the directory
 *	root, its owner or the caller	gets its saved attributes if it is empty
 *	a user who could write to it	the same; it is a *stand-in*
 *	another user's undelete		gets them from root; also a stand-in
 *	anybody else			is *foreign*, and gets no file
 *
 * So the members of a group can each bring back their files in any order, and
 * root's run ends with the same tree. Errors of the cluster go to tree->err.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_UNDELETE_REACH_H
#define RAFTFS_CLIENT_CLI_FILES_UNDELETE_REACH_H

#include "client/cli/files/undelete_tree.h"

/* Marks stand-ins and foreign directories. Below a foreign one, it forgets the
 * files of the deleted directory. Call it before the choice is made. */
void undelete_reach_find_foreign(struct undelete_tree *tree);

/* Takes the names out of the choice that more users could reach than before,
 * and returns their number. It prints the first of each directory. It also
 * marks the present directories that get saved attributes. */
uint64_t undelete_reach_check(struct undelete_tree *tree);

#endif
