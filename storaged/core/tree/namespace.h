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

/* COMMAND_CREATE, MKDIR, MKNOD, SYMLINK. EXIST; CREATE: ISDIR. */
enum rfs_err namespace_make(struct apply *a);

/* COMMAND_MAKE_UNNAMED. */
enum rfs_err namespace_make_unnamed(struct apply *a);

/* COMMAND_PUT. EXIST: the name is there (EXCL), or is no regular file; ISDIR;
 * else as chunkmap_check(). */
enum rfs_err namespace_put(struct apply *a);

/* COMMAND_LINK. NOENT: no such target, or one that has lost its names; PERM: a
 * directory; EXIST; MLINK. */
enum rfs_err namespace_link(struct apply *a);

/* COMMAND_UNLINK: ISDIR. COMMAND_RMDIR: NOTDIR, NOTEMPTY. Both: NOENT. */
enum rfs_err namespace_unlink(struct apply *a);
enum rfs_err namespace_rmdir(struct apply *a);

/* Load a directory that can take new names. Returns NOENT if it is missing or
 * removed, or NOTDIR. */
RFS_MUST_USE enum rfs_err namespace_load_dir(struct kv *kv, uint64_t ino,
					     struct inode *dir);

/* Save a directory whose names have changed, with a new mtime and ctime. */
void namespace_touch_dir(struct apply *a, struct inode *dir);

/* Lower the inode's link count. After its last name, the inode is deleted or
 * becomes an orphan. */
void namespace_lose_name(struct apply *a, struct inode *inode);

#endif
