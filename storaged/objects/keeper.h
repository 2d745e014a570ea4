/* The leader's slow work on the catalog: it deletes dead objects behind the
 * horizon, looks whether the others are still there, queues the chunks from
 * before `on`, and ends the catalog after `off`. */
#ifndef RAFTFS_STORAGED_OBJECTS_KEEPER_H
#define RAFTFS_STORAGED_OBJECTS_KEEPER_H

#include "storaged/objects/reach.h"

#define KEEPER_DELETIONS 8u /* at a time */

struct keeper {
	/* Set by the caller; the rest is zero at first. */
	const struct objects_deps *deps;
	bool has_stopped;

	bool is_scanning;
	uint64_t scanned_generation;
	bool ends_own; /* the scan is the end of a generation of this cluster */
	struct reach_order emptying;

	struct catalog_object cursor; /* over the dead ones */
	struct keeper_deletion {
		struct keeper *keeper;
		struct catalog_object object; /* id 0: the slot is free */
	} deletions[KEEPER_DELETIONS];

	struct catalog_object probed;
	bool is_probing;
	int64_t pass_raw_ns; /* when the next pass of probes may begin */
	struct reach_order marking;
};

/* Once a second. */
void keeper_tick(struct keeper *keeper);

#endif
