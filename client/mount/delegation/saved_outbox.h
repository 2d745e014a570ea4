/* Keeps the unsent delegated changes (the outbox) and the delegation's number
 * in the shared state, so that the next process sends the changes after a crash
 * (rule H14, MOUNT.md).
 *
 * All functions need the lock of deleg_state.h.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_SAVED_OUTBOX_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_SAVED_OUTBOX_H

#include "client/mount/core/deleg_core.h"

struct saved_outbox {
	struct mountstate_change *copies; /* oldest first */
};

/* Call it for a newly initialized core. From now on the core saves its unsent
 * changes in shared memory. After a crash, the core first takes over the dead
 * process's delegation and its changes. All those changes are lost if one saved
 * copy is damaged. */
void saved_outbox_attach(struct saved_outbox *saved, struct deleg_core *core,
			 bool has_crashed);

/* Saves the delegation's number and its count of committed commands, and drops
 * the copies of those commands. Call it at the effect DELEG_CORE_SAVE. */
void saved_outbox_update(struct saved_outbox *saved,
			 const struct deleg_core *core);

#endif
