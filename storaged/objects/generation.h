/* Decides whether this cluster may delete objects in its generation, and up to
 * which log index (the horizon).
 *
 * Every node records its home (bucket/host_id.h) and its pin in the catalog.
 * The leader forks a new generation if the lineage or the leader's home differs
 * from the recorded one.
 *
 * After each checkpoint, the leader lists the checkpoints in the object store.
 * A checkpoint that the log does not know was written by a copy of this
 * cluster, unless it is an earlier checkpoint of this cluster itself. If such a
 * copy exists, the leader forks. Otherwise it moves the horizon. It also moves
 * the horizon when the bucket is too full for a checkpoint, and then keeps less
 * history.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_GENERATION_H
#define RAFTFS_STORAGED_OBJECTS_GENERATION_H

#include "proto/object_name.h"
#include "storaged/bucket/store_probe.h"
#include "storaged/core/objects/commands.h"

/* FORKING <-> IDLE <-> LISTING */
enum generation_state {
	GENERATION_IDLE,
	GENERATION_LISTING, /* the checkpoints in the bucket are being listed */
	GENERATION_FORKING, /* the new identity is being stored */
};

struct generation {
	/* The caller sets the fields down to `archiver`, and zeroes the
	 * rest. */
	const struct objects_deps *deps;
	struct read_barrier *read_barrier;
	const struct chunk_gc *chunk_gc;
	const struct archiver *archiver;
	bool has_stopped;

	struct submit_once node_command;   /* the command about this node */
	struct submit_once leader_command; /* the leader's FORK or HORIZON */
	int64_t pinned_raw_ns;
	enum generation_state state;
	uint64_t generation; /* the generation that the present step concerns */
	uint64_t next_generation;

	/* The state of one listing of the checkpoints. */
	/* The command to propose if the listing finds no other cluster. */
	struct catalog_horizon order;
	struct catalog_checkpoints stored;
	uint64_t horizon;
	/* id of the newest checkpoint at the last listing */
	uint64_t looked_after;
	/* A name in this listing that the log does not know. */
	char unknown[OBJECT_NAME_BYTES];
	/* The unknown name of the previous listing. A name counts only if it is
	 * unknown in two listings. */
	char suspect[OBJECT_NAME_BYTES];

	/* When a full bucket last refused a checkpoint, and
	 * counters->deleted_objects at that time. */
	int64_t full_raw_ns;
	uint64_t deleted_objects;
};

/* Call it once a second. */
void generation_tick(struct generation *gen);

#endif
