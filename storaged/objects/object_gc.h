/* The leader's background work on the catalog, the replicated list of the
 * objects in the object store.
 *
 * It deletes objects that are no longer used, up to the log index that
 * generation.h allows (the horizon). It queues for upload the chunks that were
 * written before `raftfs objects on`. After `raftfs objects off` it empties the
 * catalog.
 */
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
	/* True while the catalog of objects is being emptied after `raftfs
	 * objects off`. When that is done, one more object is deleted: the one
	 * that identifies this cluster's folder in the bucket. */
	bool ends_own;
	struct submit_once emptying;

	/* the last object visited in the walk over objects that are no longer
	 * used */
	struct catalog_object cursor;
	struct object_gc_deletion {
		struct object_gc *gc;
		/* The object being deleted; its id is 0 if this slot is free.
		 */
		struct catalog_object object;
	} deletions[OBJECT_GC_DELETIONS];
};

/* Call it once a second. confirmed_index is the log index up to which a
 * majority of the nodes has confirmed this node's state. Objects that became
 * unused after that index are kept, because an unconfirmed state may wrongly
 * count a used object as unused (rule E6). */
void object_gc_tick(struct object_gc *gc, uint64_t confirmed_index);

#endif
