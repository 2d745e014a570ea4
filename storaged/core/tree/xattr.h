/* Extended attributes: one key each, their total bounded per inode. */
#ifndef RAFTFS_STORAGED_CORE_TREE_XATTR_H
#define RAFTFS_STORAGED_CORE_TREE_XATTR_H

#include "storaged/core/apply.h"

/* COMMAND_SETXATTR. NOENT: no such inode; EXIST, NODATA: as the flags demand;
 * NOSPC: over INODE_XATTRS_MAX_BYTES with this one; DQUOT. */
enum rfs_err xattr_change(struct apply *a);

/* COMMAND_REMOVEXATTR. NOENT; NODATA. */
enum rfs_err xattr_erase(struct apply *a);

/* Do the flags of the command allow to set it? EXIST, NODATA. */
RFS_MUST_USE enum rfs_err xattr_check_flags(struct apply *a);

/* Give a loaded inode the attribute; the inode is not saved. NOSPC; and as
 * quota_may_grow(). */
RFS_MUST_USE enum rfs_err xattr_put(struct apply *a, struct inode *inode,
				    struct bytes name, struct bytes value);

/* Take it away. NODATA: there is none. */
enum rfs_err xattr_take(struct apply *a, struct inode *inode,
			struct bytes name);

/* The inode goes away. Attributes beyond the limit of the entry become trash.
 */
void xattr_erase_all(struct apply *a, const struct inode *inode);

/* Go on with an item of DEFERRED_XATTRS. */
#define XATTR_REAP_BUSY 32u
#define XATTR_REAP_IDLE 512u
void xattr_reap(struct apply *a, uint64_t ino, uint32_t limit);

#endif
