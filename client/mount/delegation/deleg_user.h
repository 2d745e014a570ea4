/* The user that a program counts as under the delegation of a remote mount.
 *
 * On a node, the kernel's check of permissions is the only one. The node of a
 * remote mount checks too, with the user that the export makes of the caller
 * (storaged/core/auth/export.h). Under a delegation the mount makes that check
 * itself, by the same code, so that programs get the same answers (H2).
 *
 * The caller is the asker of the handle `fs` (client/lib/asker.h). All
 * functions need the lock of deleg_state.h.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_USER_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_USER_H

#include "client/mount/delegation/deleg_state.h"

struct deleg_user {
	struct command command;
	/* The caller frees them, also if it gets `asked` back. */
	uint8_t *groups;
};

/* The command as the node would make it: `asked` itself, or room->command. If
 * the copy lacks what its permissions depend on, the change will go outside. */
const struct command *deleg_user_command(struct deleg_state *deleg,
					 struct raftfs *fs,
					 const struct command *asked,
					 struct deleg_user *room);

/* May the caller do this (permissions.h) to an inode that deleg_core_knows()?
 */
bool deleg_user_may(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		    uint32_t wanted);

#endif
