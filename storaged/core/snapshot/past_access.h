/* Who may read a private recovery point (STORAGE.md, rule V20).
 *
 * Nobody has asked for the default window, so it must show nobody anything
 * new. Its moments are private, and so are the undo points of that time. The
 * rules here apply in addition to the permissions that the moment shows.
 *
 * "Now" means the present, or for a deleted inode the last moment that has it.
 * Every function moves the cursor of past->present.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_ACCESS_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_ACCESS_H

#include "storaged/core/command.h"
#include "storaged/core/snapshot/past.h"

/* False for root, the present, a snapshot and an administrator's window. */
bool past_access_limits(const struct past *past,
			const struct command_user *who);

/* May the user read this inode of the moment? OK or ACCESS.
 *
 * A user may read what the user owned then and owns now. Another directory
 * must also give `wanted` (permissions.h) now; if it has moved, the user must
 * be able to reach its new place. */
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

/* Is the user root, or the owner then and now, or is the moment not private?
 * Only such a user sees all extended attributes. */
bool past_access_owns(struct past *past, const struct command_user *who,
		      const struct inode *then);

#endif
