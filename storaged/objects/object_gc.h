/* The leader's slow work on the catalog: it deletes dead objects behind the
 * horizon, queues the chunks from before `on`, and ends the catalog after
 * `off`. */
#ifndef RAFTFS_STORAGED_OBJECTS_OBJECT_GC_H
#define RAFTFS_STORAGED_OBJECTS_OBJECT_GC_H

#include "storaged/bucket/store_probe.h"

#define OBJECT_GC_DELETIONS 8u /* at a time */

struct object_gc {
	/* Set by the caller; the rest is zero at first. */
	const struct objects_deps *deps;
	bool has_stopped;

	uint64_t confirmed_index;
	bool is_scanning;
	uint64_t scanned_generation;
	bool ends_own; /* the scan is the end of a generation of this cluster */
	struct submit_once emptying;

	struct catalog_object cursor; /* over the dead ones */
	struct object_gc_deletion {
		struct object_gc *gc;
		struct catalog_object object; /* id 0: the slot is free */
	} deletions[OBJECT_GC_DELETIONS];
};

/* Once a second. Objects that died after confirmed_index stay: a wrong state
 * may hold one for dead that is in use (E6). */
void object_gc_tick(struct object_gc *gc, uint64_t confirmed_index);

#endif
