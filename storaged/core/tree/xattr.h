/* Changes extended attributes. Each is stored under its own key, and their
 * total size is limited for each inode. */
#ifndef RAFTFS_STORAGED_CORE_TREE_XATTR_H
#define RAFTFS_STORAGED_CORE_TREE_XATTR_H

#include "storaged/core/apply.h"

/* Applies COMMAND_SETXATTR. Returns NOENT if the inode does not exist, and
 * EXIST or NODATA as the flags of setxattr(2) demand. Returns NOSPC if the
 * attributes would exceed INODE_XATTRS_MAX_BYTES, or DQUOT. */
enum rfs_err xattr_change(struct apply *a);

/* Applies COMMAND_REMOVEXATTR. Returns NOENT if the inode does not exist, and
 * NODATA if it lacks the attribute. */
enum rfs_err xattr_erase(struct apply *a);

/* Check the command's flags XCREATE and XREPLACE. Returns EXIST or NODATA if
 * they forbid the change. */
RFS_MUST_USE enum rfs_err xattr_check_flags(struct apply *a);

/* Give a loaded inode the attribute; the inode is not saved. Returns NOSPC, or
 * an error of quota_may_grow(). */
RFS_MUST_USE enum rfs_err xattr_put(struct apply *a, struct inode *inode,
				    struct bytes name, struct bytes value);

/* Remove the attribute from a loaded inode. Returns NODATA if there is none. */
enum rfs_err xattr_take(struct apply *a, struct inode *inode,
			struct bytes name);

/* Remove the attributes of an inode that is being deleted. Those beyond this
 * entry's limit are left to later entries. */
void xattr_erase_all(struct apply *a, const struct inode *inode);

/* Removes at most `limit` more of the attributes that a deleted inode has left
 * behind (DEFERRED_XATTRS). BUSY is the limit for a log entry with a command,
 * IDLE for one without. */
#define XATTR_REAP_BUSY 32u
#define XATTR_REAP_IDLE 512u
void xattr_reap(struct apply *a, uint64_t ino, uint32_t limit);

#endif
