/* Drives core/deleg_core_flush.h: a thread of the flush queue sends the
 * holder's batches, and a recall listener hears that another client wants the
 * delegation. */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_FLUSH_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_FLUSH_H

#include "client/mount/delegation/deleg_state.h"

/* The threads start with the first hold. */
void deleg_flush_init(struct deleg_state *deleg);

/* Send everything, end the delegation, and the threads. */
void deleg_flush_stop(struct deleg_state *deleg);

#endif
