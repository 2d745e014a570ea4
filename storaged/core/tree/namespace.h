/* The commands that make, link and remove names. Renaming is in rename.h;
 * commands that need no name are in content.h.
 *
 * Errors have their POSIX meaning, and a failed command changes nothing. All
 * return NOENT if the parent is missing or removed, and NOTDIR if it is no
 * directory.
 */
#ifndef RAFTFS_STORAGED_CORE_TREE_NAMESPACE_H
#define RAFTFS_STORAGED_CORE_TREE_NAMESPACE_H

#include "storaged/core/apply.h"
#include "storaged/core/record/dirent.h"

/* Create the root directory in an empty state. */
void namespace_make_root(struct apply *a);

/* Applies COMMAND_CREATE, _MKDIR, _MKNOD and _SYMLINK. Returns EXIST if the
 * name exists. A CREATE without COMMAND_EXCL returns the existing file instead,
 * or ISDIR for a directory. */
enum rfs_err namespace_make(struct apply *a);

/* Applies COMMAND_MAKE_UNNAMED: creates an open file without a name, as for
 * O_TMPFILE. */
enum rfs_err namespace_make_unnamed(struct apply *a);

/* Applies COMMAND_PUT: creates a file with its content, or replaces the
 * content. Returns EXIST if the name exists and the command has COMMAND_EXCL,
 * or if it is no regular file. Other errors are ISDIR and those of
 * chunkmap_check(). */
enum rfs_err namespace_put(struct apply *a);

/* Applies COMMAND_LINK. Returns NOENT if the target does not exist or has lost
 * all its names, PERM if it is a directory, EXIST, or MLINK. */
enum rfs_err namespace_link(struct apply *a);

/* These apply COMMAND_UNLINK and COMMAND_RMDIR. Both return NOENT if the name
 * does not exist. The first can also return ISDIR, and the second NOTDIR or
 * NOTEMPTY. */
enum rfs_err namespace_unlink(struct apply *a);
enum rfs_err namespace_rmdir(struct apply *a);

/* Load a directory that can take new names. Returns NOENT if it is missing or
 * removed, or NOTDIR. */
RFS_MUST_USE enum rfs_err namespace_load_dir(struct kv *kv, uint64_t ino,
					     struct inode *dir);

/* Save a directory whose names have changed, with a new mtime and ctime. */
void namespace_touch_dir(struct apply *a, struct inode *dir);

/* Lowers the inode's link count. After its last name, the inode is deleted, or
 * is kept without a name while it may be open. */
void namespace_lose_name(struct apply *a, struct inode *inode);

#endif
