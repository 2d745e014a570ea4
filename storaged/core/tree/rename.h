/* Rename: move a name, replace another, or exchange two. */
#ifndef RAFTFS_STORAGED_CORE_TREE_RENAME_H
#define RAFTFS_STORAGED_CORE_TREE_RENAME_H

#include "storaged/core/apply.h"

/* A path of PATH_MAX (4096) bytes has at most this many levels. A rename must
 * check that a moved directory is not an ancestor of its new parent. This limit
 * bounds the cost of that search for one log entry. */
#define RENAME_LEVELS_MAX 2048u

/* Applies COMMAND_RENAME. If both names lead to the same inode, it returns OK
 * and changes nothing. The errors are:
 *
 *   NOENT          a name or directory that the rename needs does not exist
 *   EXIST          the new name exists, and the command has NOREPLACE
 *   INVALID        a directory would move into itself or below itself
 *   ISDIR          a directory would be replaced by another kind of file
 *   NOTDIR         the reverse, or a parent is not a directory
 *   NOTEMPTY       the directory that would be replaced has entries
 *   NAMETOOLONG    a directory with subdirectories would move to more than
 *                  RENAME_LEVELS_MAX levels below the root, and its old parent
 *                  is not within that many levels above or below the new one;
 *                  only if the command is depth_limited
 */
enum rfs_err rename_apply(struct apply *a);

#endif
