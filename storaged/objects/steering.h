/* The orders of "raftfs objects" on the control socket, and the status. */
#ifndef RAFTFS_STORAGED_OBJECTS_STEERING_H
#define RAFTFS_STORAGED_OBJECTS_STEERING_H

#include "proto/control_server.h"
#include "storaged/objects/reach.h"

struct steering {
	const struct objects_deps *deps;
	const struct cluster *cluster;
	struct read_barrier *read_barrier;
	struct archiver *archiver;
	const struct cache *cache;
	bool has_stopped; /* the control server is gone, with its questions */
};

/* From within control_answer: holds the question, and answers it once this node
 * has applied the order. BUSY: ask again. */
void steering_answer(struct steering *steering, struct control_server *server,
		     DistributedFs__ObjectsOrder order);

/* chunk_bytes: of the state. Static memory, until the next call. NULL: there is
 * nothing to say. */
DistributedFs__ObjectsStatus *steering_status(const struct steering *steering,
					      uint64_t chunk_bytes);

#endif
