/* Decides whether this cluster may delete in its generation, and up to where.
 *
 * Every node records its home and its pin in the catalog. The leader forks a
 * new generation if the lineage or its home is not the recorded one. After each
 * checkpoint it lists the checkpoints in the store: one that the log does not
 * know is of a copy of this cluster, and it forks too. Else it moves the
 * horizon.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_GENERATION_H
#define RAFTFS_STORAGED_OBJECTS_GENERATION_H

#include "proto/object_name.h"
#include "storaged/bucket/store_probe.h"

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
	bool has_stopped;

	struct submit_once node_command;   /* of this node */
	struct submit_once leader_command; /* FORK, HORIZON */
	int64_t pinned_raw_ns;
	enum generation_state state;
	uint64_t generation; /* that the present step is about */
	uint64_t next_generation;

	/* A look at the checkpoints. */
	uint64_t look_index;
	uint64_t looked_after; /* the newest checkpoint before the last look */
	uint64_t looks_after;
	char unknown[OBJECT_NAME_BYTES]; /* a name that the log does not know */
	char suspect[OBJECT_NAME_BYTES]; /* that of the look before */
};

/* Once a second. */
void generation_tick(struct generation *gen);

#endif
