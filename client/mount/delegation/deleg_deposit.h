/* Sends deposits to the node, when core/deleg_core_deposit.h asks for that. A
 * deposit is the data of a large write under a directory delegation. It is
 * stored as a chunk before the command that refers to it is sent. */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_DEPOSIT_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_DEPOSIT_H

#include "client/mount/delegation/deleg_state.h"

void deleg_deposit_init(struct deleg_state *deleg);

/* Stops the threads that send deposits. Call it without deleg->lock, when the
 * core has nothing left to send. */
void deleg_deposit_stop(struct deleg_state *deleg);

/* Asks the node for its free space and the largest deposit (the step
 * DELEG_CORE_ROOM). Call it without deleg->lock. */
void deleg_deposit_ask_room(struct deleg_state *deleg, const struct raftfs *fs);

#endif
