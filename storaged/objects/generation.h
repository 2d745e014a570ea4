/* Decides whether this cluster may delete in its generation, and up to where.
 *
 * Every node records its home and its pin in the catalog. The leader forks a
 * new generation if the lineage or its home is not the recorded one. After each
 * checkpoint it lists the checkpoints in the store: one that the log does not
 * know is of a copy of this cluster, and it forks too, unless that checkpoint
 * is an earlier one of its own. Else it moves the horizon. It does the same
 * when the bucket is too full for a checkpoint, and then keeps less.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_GENERATION_H
#define RAFTFS_STORAGED_OBJECTS_GENERATION_H

#include "proto/object_name.h"
#include "storaged/bucket/store_probe.h"
#include "storaged/core/objects/commands.h"

/* FORKING <-> IDLE <-> LISTING */
enum generation_state {
	GENERATION_IDLE,
	GENERATION_LISTING, /* the checkpoints in the bucket */
	GENERATION_FORKING, /* the new identity is being stored */
};

struct generation {
	/* Set by the caller; the rest is zero at first. */
	const struct objects_deps *deps;
	struct read_barrier *read_barrier;
	const struct chunk_gc *chunk_gc;
	const struct archiver *archiver;
	bool has_stopped;

	struct submit_once node_command;   /* of this node */
	struct submit_once leader_command; /* FORK, HORIZON */
	int64_t pinned_raw_ns;
	enum generation_state state;
	uint64_t generation; /* that the present step is about */
	uint64_t next_generation;

	/* A look at the checkpoints. */
	struct catalog_horizon order; /* if it finds no other cluster */
	struct catalog_checkpoints stored;
	uint64_t horizon;
	uint64_t looked_after; /* the newest checkpoint before the last look */
	char unknown[OBJECT_NAME_BYTES]; /* a name that the log does not know */
	char suspect[OBJECT_NAME_BYTES]; /* that of the look before */

	/* The last refusal by a full bucket, and the counter at that time. */
	int64_t full_raw_ns;
	uint64_t deleted_objects;
};

/* Once a second. */
void generation_tick(struct generation *gen);

#endif
