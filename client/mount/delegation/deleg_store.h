/* Carries out the stores of core/deleg_core_store.h. */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_STORE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_STORE_H

#include "client/mount/delegation/deleg_state.h"

void deleg_store_init(struct deleg_state *deleg);

/* Without the lock, when the core is idle. */
void deleg_store_stop(struct deleg_state *deleg);

/* Without the lock: the step DELEG_CORE_ROOM. */
void deleg_store_ask_room(struct deleg_state *deleg, const struct raftfs *fs);

#endif
