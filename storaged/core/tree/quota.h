/* Quotas: how many bytes and files a directory may hold with all below it, or a
 * user may own in the whole tree.
 *
 * A directory quota counts the inodes that carry its number; new ones take it
 * from their parent. A directory with a quota of its own does not count for the
 * one above it. So a write looks at two records at most, whatever the depth
 * (quota_usage.h). Names stay on their side of the border of a quota, as with
 * XFS: rename moves files with one name, and empty directories, and counts them
 * anew; for others it fails with XDEV, and so does link.
 *
 * A quota that is set on what exists already is in force at once; what was
 * there is counted by the entries that follow (deferred.h).
 *
 * A change that a mount has accepted is counted, but not refused (overdraft.h).
 *
 * Everything here costs nothing while there is no quota.
 */
#ifndef RAFTFS_STORAGED_CORE_TREE_QUOTA_H
#define RAFTFS_STORAGED_CORE_TREE_QUOTA_H

#include "storaged/core/apply.h"
#include "storaged/core/record/deferred.h"

/* Names that one entry counts, with and without a command of its own; a user's
 * files cost less each. */
#define QUOTA_NAMES_BUSY   16u
#define QUOTA_NAMES_IDLE   256u
#define QUOTA_FILES_BUSY   64u
#define QUOTA_FILES_IDLE   2048u
#define QUOTA_RECOUNT_BUSY 32u
#define QUOTA_RECOUNT_IDLE 1024u

/* COMMAND_SET_QUOTA. NOENT, NOTDIR; NODATA: there is no quota to clear;
 * INVALID: root as a user. */
enum rfs_err quota_set(struct apply *a);

/* Each asks before a command changes anything: is there room? DQUOT; XDEV;
 * HELD: there may be soon, the command has to wait (bounds.h). */
enum rfs_err quota_may_grow(struct apply *a, const struct inode *inode,
			    uint64_t bytes);
enum rfs_err quota_may_make(struct apply *a, const struct inode *parent);
enum rfs_err quota_may_replace(struct apply *a, const struct inode *inode);
enum rfs_err quota_may_write(struct apply *a, const struct inode *inode,
			     uint64_t offset);
/* data_bytes in a range of length bytes. */
enum rfs_err quota_may_add(struct apply *a, const struct inode *inode,
			   uint64_t offset, uint64_t length,
			   uint64_t data_bytes);
enum rfs_err quota_may_own(struct apply *a, const struct inode *inode);
enum rfs_err quota_may_link(struct apply *a, const struct inode *inode,
			    const struct inode *parent);
enum rfs_err quota_may_move(struct apply *a, const struct inode *inode,
			    const struct inode *parent);

/* The quota that a new inode in this directory counts for; 0: none. */
uint64_t quota_inherit(struct apply *a, const struct inode *parent);

/* The inode has a new name in parent, and is saved next. */
void quota_move(struct apply *a, struct inode *inode,
		const struct inode *parent);

/* The inode is about to be erased. */
void quota_end(struct apply *a, uint64_t ino);

/* Go on counting: an item of DEFERRED_DIR or DEFERRED_USER. */
void quota_count_dir(struct apply *a, uint64_t ino, struct bytes value,
		     uint32_t limit);
void quota_count_user(struct apply *a, uint64_t uid, uint32_t limit);

/* The bounded rules begin. Quotas that exist count each inode by them once
 * DEFERRED_RECOUNT has passed it, in the order of the numbers. */
void quota_begin_recount(struct apply *a);
void quota_recount(struct apply *a, uint32_t limit);

#endif
