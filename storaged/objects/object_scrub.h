/* The leader looks whether the objects are still there, so that a loss is
 * noticed while nodes still have copies. */
#ifndef RAFTFS_STORAGED_OBJECTS_OBJECT_SCRUB_H
#define RAFTFS_STORAGED_OBJECTS_OBJECT_SCRUB_H

#include "storaged/bucket/store_probe.h"

struct object_scrub {
	/* Set by the caller; the rest is zero at first. */
	const struct objects_deps *deps;
	bool has_stopped;

	struct catalog_object probed;
	bool is_probing;
	int64_t pass_raw_ns; /* when the next pass of probes may begin */
	struct submit_once marking;
};

/* Once a second. */
void object_scrub_tick(struct object_scrub *scrub);

/* Begin the next pass without the usual pause. Only a leader does. */
void object_scrub_hurry(struct object_scrub *scrub);

#endif
