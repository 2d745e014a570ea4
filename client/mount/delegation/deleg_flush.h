/* Two threads of a hold: one sends what waits in the outbox, when it is due,
 * full or asked for, and renews the lease; the other learns that somebody wants
 * what is held. */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_FLUSH_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_FLUSH_H

#include "client/mount/delegation/deleg_state.h"

/* Not before fork(2). Again does no harm. */
void deleg_flush_start(struct deleg_state *hold);

/* End a hold that nothing is known of here. done: parts that it has had. */
void deleg_flush_give_back(struct deleg_state *hold, uint64_t number,
			   uint64_t done);

/* Send everything, end the hold, and the threads. */
void deleg_flush_stop(struct deleg_state *hold);

#endif
