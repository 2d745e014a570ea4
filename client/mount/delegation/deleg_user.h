/* Determines the user whose permissions apply to a delegated change on a remote
 * mount.
 *
 * On a node, the kernel's check of permissions is the only one. The node of a
 * remote mount checks too, with the user to which the export maps the caller
 * (storaged/core/auth/export.h). Under a delegation the mount makes that check
 * itself, by the same code, so that programs get the same answers (H2).
 *
 * "The caller" is the program in fs->asker (client/lib/asker.h). All functions
 * need the lock of deleg_state.h.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_USER_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_USER_H

#include "client/mount/delegation/deleg_state.h"

struct deleg_user {
	struct command command;
	/* The memory of the command's list of groups. The caller frees it, even
	 * if deleg_user_command() returns `asked`. */
	uint8_t *groups;
};

/* The node may map a user of a remote mount to another user. Returns the
 * command as that other user would send it. The result is either `asked`
 * itself, or room->command.
 *
 * The permission check may need data that the mount's copy of the directories
 * lacks. The mount then leaves the change to the cluster.
 */
const struct command *deleg_user_command(struct deleg_state *deleg,
					 struct raftfs *fs,
					 const struct command *asked,
					 struct deleg_user *room);

/* Returns true if the caller has the access `wanted` (permissions.h) to the
 * inode. The mount's copy must have the inode's attributes
 * (deleg_core_knows()). */
bool deleg_user_may(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		    uint32_t wanted);

#endif
