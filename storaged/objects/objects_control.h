/* Carries out the subcommands of "raftfs objects" that arrive on the control
 * socket, and reports the status of the object store. */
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
	/* The control server is closed, so its held requests must not be
	 * answered. */
	bool has_stopped;
};

/* Carries out `order`, a subcommand of "raftfs objects". Call it from the
 * control server's answer callback. It keeps the request open, and answers when
 * this node has applied the resulting log command. The answer BUSY tells the
 * client to ask again. The order ON with is_forced begins to refill a bucket
 * that has lost all objects. */
void objects_control_answer(struct objects_control *control,
			    struct control_server *server,
			    DistributedFs__ObjectsOrder order, bool is_forced);

/* Returns the status of the object store, or NULL if there is nothing to
 * report. chunk_bytes is the total size of the chunks in the state. The result
 * lies in static memory, and is valid until the next call. */
DistributedFs__ObjectsStatus *
objects_control_status(const struct objects_control *control,
		       uint64_t chunk_bytes);

#endif
