/* Keeps earlier trees on a mount from giving anybody more than the present tree
 * does (STORAGE.md, V20 and V21).
 *
 * The default window and its undo points have no path, unless the mount has the
 * option `window`. Otherwise a web or file server would serve deleted files.
 *
 * Set-id bits, capabilities and devices give no rights, as with the options
 * nosuid and nodev. But stat(2) and getxattr(2) show the true values. Linux has
 * those options only for whole mounts, so the mount uses three facts:
 *
 *  - The kernel decides by the mode in its inode, but stat(2) gets the mode of
 *    the reply to its GETATTR. The inode does not take a reply that a
 *    notification has overtaken. So the inode only ever gets a harmless mode.
 *  - For getxattr(2), the kernel asks for the length of a capability, and then
 *    for exactly that length. For execve(2), it offers room for the longest
 *    form. So a request with spare room finds no capability.
 *  - The OPEN for execve(2) has a flag. It is refused for a program with the
 *    longest form of a capability, which is that of a user namespace.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_EARLIER_H
#define RAFTFS_CLIENT_MOUNT_OPS_EARLIER_H

#include <sys/stat.h>

#include "client/mount/mount.h"

/* Returns true if the names in this directory lead to earlier trees of which
 * some have no path. Look such names up with earlier_look_up(). */
bool earlier_limits_names(const struct mount *mount, uint64_t dir);
RFS_MUST_USE enum rfs_err earlier_look_up(struct cache *cache,
					  struct raftfs *fs, uint64_t dir,
					  const char *name,
					  struct raftfs_attr *attr);

/* Returns STALE if a file handle names an inode of a tree that has no path. */
RFS_MUST_USE enum rfs_err earlier_check_handle(const struct mount *mount,
					       struct raftfs *fs, uint64_t ino);

/* Takes from *st what would give rights, if `ino` is of an earlier tree. Call
 * it for all attributes that the kernel gets. Returns true if it has changed
 * the mode; the kernel must then not cache the attributes. */
bool earlier_disarm(const struct mount *mount, uint64_t ino, struct stat *st);

/* For a reply to GETATTR: puts the true mode back into *st, after it has made
 * sure that the kernel's inode will not take this reply. */
void earlier_show_mode(struct mount *mount, const struct raftfs_attr *attr,
		       struct stat *st);

/* Returns true if a GETXATTR that offers room_bytes must not get this
 * attribute, whose value has value_bytes. */
bool earlier_hides_xattr(uint64_t ino, const char *name, size_t room_bytes,
			 size_t value_bytes);

/* Returns ACCESS for an OPEN that would run a program with a capability that
 * earlier_hides_xattr() cannot hide. */
RFS_MUST_USE enum rfs_err earlier_check_open(struct raftfs *fs, uint64_t ino,
					     int flags);

#endif
