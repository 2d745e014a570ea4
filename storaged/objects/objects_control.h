/* The orders of "raftfs objects" on the control socket, and the status. */
#ifndef RAFTFS_STORAGED_OBJECTS_OBJECTS_CONTROL_H
#define RAFTFS_STORAGED_OBJECTS_OBJECTS_CONTROL_H

#include "proto/control_server.h"
#include "storaged/bucket/store_probe.h"

struct objects_control {
	const struct objects_deps *deps;
	struct read_barrier *read_barrier;
	struct archiver *archiver;
	const struct cache *cache;
	const struct object_scrub *scrub;
	bool has_stopped; /* the control server is gone, with its questions */
};

/* Call it from control_answer. It holds the request, and answers when this node
 * has applied the order. The answer BUSY means: ask again. The order ON with
 * is_forced begins to refill a bucket that has lost all objects. */
void objects_control_answer(struct objects_control *control,
			    struct control_server *server,
			    DistributedFs__ObjectsOrder order, bool is_forced);

/* chunk_bytes is the total size of the chunks in the state. The result lies in
 * static memory until the next call. Returns NULL if there is nothing to
 * report. */
DistributedFs__ObjectsStatus *
objects_control_status(const struct objects_control *control,
		       uint64_t chunk_bytes);

#endif
