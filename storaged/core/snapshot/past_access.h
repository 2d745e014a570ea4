/* Who may read a private recovery point (STORAGE.md, rule V20).
 *
 * The default window exists without anybody asking for it, so it must not give
 * any user access to more data. Its moments are private, and so are the undo
 * points that are made while it exists. The rules here apply in addition to the
 * permissions that the moment shows.
 *
 * "Then" means the moment that is read. "Now" means the present, or for a
 * deleted inode the last moment that has it. Every function moves the cursor of
 * past->present.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_ACCESS_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_ACCESS_H

#include "storaged/core/command.h"
#include "storaged/core/snapshot/past.h"

/* Returns true if these rules apply. They do not apply to root, the present, a
 * snapshot or an administrator's window. */
bool past_access_limits(const struct past *past,
			const struct command_user *who);

/* Returns OK if the user may read this inode of the moment, and otherwise
 * ACCESS.
 *
 * A user may read what the user owned then and owns now. Another user's
 * directory is readable only if it still gives the `wanted` bits
 * (permissions.h) now. If it has moved, the user must be able to reach its new
 * place.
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

/* Returns true if the user is root, owns the inode both in the moment and now,
 * or the moment is not private. Only such a user sees all extended
 * attributes. */
bool past_access_owns(struct past *past, const struct command_user *who,
		      const struct inode *then);

#endif
