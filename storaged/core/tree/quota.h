/* Quotas: how many bytes and files a directory may hold with all below it, or a
 * user may own in the whole tree.
 *
 * A directory quota counts the inodes that carry its number; new inodes take
 * the number from their parent. A directory with a quota of its own does not
 * count for the quota above it. So a write looks at two records at most,
 * whatever the depth (quota_usage.h). As with XFS, link fails with XDEV across
 * the border of a quota. So does rename, except for a file with one name or an
 * empty directory; these then count for the new quota.
 *
 * A new quota is in force at once. Later log entries count the files that exist
 * already (deferred.h).
 *
 * A change that a mount has already reported as done is counted, but not
 * refused (overdraft.h).
 *
 * Everything here costs nothing while there is no quota.
 */
#ifndef RAFTFS_STORAGED_CORE_TREE_QUOTA_H
#define RAFTFS_STORAGED_CORE_TREE_QUOTA_H

#include "storaged/core/apply.h"
#include "storaged/core/record/deferred.h"

/* Existing files are added to a new quota in the background. These limit that
 * work for one log entry: BUSY for an entry with a command, IDLE for one
 * without. NAMES is for directory quotas, FILES for users' quotas, where
 * counting is cheaper, and RECOUNT for quota_recount(). */
#define QUOTA_NAMES_BUSY   16u
#define QUOTA_NAMES_IDLE   256u
#define QUOTA_FILES_BUSY   64u
#define QUOTA_FILES_IDLE   2048u
#define QUOTA_RECOUNT_BUSY 32u
#define QUOTA_RECOUNT_IDLE 1024u

/* Applies COMMAND_SET_QUOTA. Returns NOENT or NOTDIR for a bad directory,
 * NODATA if there is no quota to clear, and INVALID for a quota of the user
 * root. */
enum rfs_err quota_set(struct apply *a);

/* Call these before a command changes anything, to check that its quotas have
 * room. They return OK, DQUOT, XDEV, or HELD if there may be room soon and the
 * command has to wait (bounds.h). */
enum rfs_err quota_may_grow(struct apply *a, const struct inode *inode,
			    uint64_t bytes);
enum rfs_err quota_may_make(struct apply *a, const struct inode *parent);
enum rfs_err quota_may_replace(struct apply *a, const struct inode *inode);
enum rfs_err quota_may_write(struct apply *a, const struct inode *inode,
			     uint64_t offset);
/* Checks the quotas for a command that puts data_bytes of data into [offset,
 * offset + length). The rest of that range becomes holes. */
enum rfs_err quota_may_add(struct apply *a, const struct inode *inode,
			   uint64_t offset, uint64_t length,
			   uint64_t data_bytes);
enum rfs_err quota_may_own(struct apply *a, const struct inode *inode);
enum rfs_err quota_may_link(struct apply *a, const struct inode *inode,
			    const struct inode *parent);
enum rfs_err quota_may_move(struct apply *a, const struct inode *inode,
			    const struct inode *parent);

/* Returns the quota that a new inode in this directory counts for, or 0. */
uint64_t quota_inherit(struct apply *a, const struct inode *parent);

/* Set the quota of an inode that has moved into `parent`. The caller saves the
 * inode afterwards. */
void quota_move(struct apply *a, struct inode *inode,
		const struct inode *parent);

/* Call it before the inode is erased. It frees the inode's room, and ends a
 * directory's own quota. */
void quota_end(struct apply *a, uint64_t ino);

/* These continue to add existing files to a new quota, for a directory
 * (DEFERRED_DIR) or a user (DEFERRED_USER). They count at most `limit` more
 * names or inodes. */
void quota_count_dir(struct apply *a, uint64_t ino, struct bytes value,
		     uint32_t limit);
void quota_count_user(struct apply *a, uint64_t uid, uint32_t limit);

/* Once meta.bounded is set, quotas also count extended attributes and symlink
 * targets (bounds.h). These functions recount the existing inodes by that rule.
 * quota_recount() takes at most `limit` inodes, in the order of their numbers.
 * The new rule applies to an inode once the recount has passed it. */
void quota_begin_recount(struct apply *a);
void quota_recount(struct apply *a, uint32_t limit);

#endif
