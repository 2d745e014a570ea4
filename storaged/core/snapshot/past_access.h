/* Limits what users may read in a "private" past state of the tree (STORAGE.md,
 * rule V20). A past state is called a moment.
 *
 * The cluster keeps recent moments by default, in the "default window". Nobody
 * has asked for them, so they must not give any user access to more data. These
 * moments are private, and so are the undo points that are made while the
 * default window exists. The rules here apply in addition to the permissions
 * that the files had at the moment.
 *
 * "Then" means the moment that is read. "Now" means the present, or for a
 * deleted inode the last moment that has it. Every function moves the cursor of
 * past->present.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_ACCESS_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_ACCESS_H

#include "storaged/core/command.h"
#include "storaged/core/snapshot/past.h"

/* Returns true if past_access_allow() and past_access_shows() restrict this
 * user in this past state. That is never so for root, the present, a snapshot,
 * or a retention window that an administrator has set. */
bool past_access_limits(const struct past *past,
			const struct command_user *who);

/* Returns OK if the user may read the inode `then` of a past state, and
 * otherwise ACCESS.
 *
 * A user may read what the user owned at that time and still owns. Another
 * user's directory is readable only if it still grants the `wanted` bits
 * (permissions.h). If it has moved, the user must be able to reach its new
 * location.
 */
RFS_MUST_USE enum rfs_err past_access_allow(struct past *past,
					    const struct command_user *who,
					    const struct inode *then,
					    uint32_t wanted);

/* May a lookup or listing of `dir` show this name of inode `ino`? The caller
 * has checked past_access_allow() for the directory.
 *
 * The directory's owner sees all names. Other users see their own files, the
 * directories that they may search, and names that have not changed since. */
bool past_access_shows(struct past *past, const struct command_user *who,
		       const struct inode *dir, struct bytes name,
		       uint64_t ino);

/* Returns true if the user owns the inode both in the past state and now, or if
 * past_access_limits() is false. Only such a user sees all extended attributes.
 */
bool past_access_owns(struct past *past, const struct command_user *who,
		      const struct inode *then);

/* Returns the log index at which a remote client that is admitted now begins to
 * see the past, or UINT64_MAX if `present` has failed. */
uint64_t past_access_admission(struct kv *present);

/* Returns true if the past state is private, and older than the admission of a
 * remote client. No user of that client may see it, not even root. */
bool past_access_precedes(const struct past *past, uint64_t admitted_index);

#endif
