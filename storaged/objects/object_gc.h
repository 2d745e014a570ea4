/* The leader's slow work on the catalog: it deletes dead objects behind the
 * horizon, queues the chunks that are older than `raftfs objects on`, and ends
 * the catalog after `raftfs objects off`. */
#ifndef RAFTFS_STORAGED_OBJECTS_OBJECT_GC_H
#define RAFTFS_STORAGED_OBJECTS_OBJECT_GC_H

#include "storaged/bucket/store_probe.h"

#define OBJECT_GC_DELETIONS 8u /* concurrent deletions */

struct object_gc {
	/* The caller sets `deps`, and zeroes the rest. */
	const struct objects_deps *deps;
	bool has_stopped;

	uint64_t confirmed_index;
	bool is_scanning;
	uint64_t scanned_generation;
	/* The scan is part of emptying this cluster's own generation. */
	bool ends_own;
	struct submit_once emptying;

	/* position in the walk over dead objects */
	struct catalog_object cursor;
	struct object_gc_deletion {
		struct object_gc *gc;
		/* Its id is 0 if the slot is free. */
		struct catalog_object object;
	} deletions[OBJECT_GC_DELETIONS];
};

/* Call it once a second. Objects that died after confirmed_index are kept,
 * because a state that no majority has confirmed may wrongly count a used
 * object as dead (E6). */
void object_gc_tick(struct object_gc *gc, uint64_t confirmed_index);

#endif
