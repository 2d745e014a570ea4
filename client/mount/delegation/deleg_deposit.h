/* Sends the deposits (large delegated writes that become chunks) that
 * core/deleg_core_deposit.h asks for. */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_DEPOSIT_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_DEPOSIT_H

#include "client/mount/delegation/deleg_state.h"

void deleg_deposit_init(struct deleg_state *deleg);

/* Call without deleg->lock, when the core is idle. */
void deleg_deposit_stop(struct deleg_state *deleg);

/* Handles the step DELEG_CORE_ROOM. Call it without deleg->lock. */
void deleg_deposit_ask_room(struct deleg_state *deleg, const struct raftfs *fs);

#endif
