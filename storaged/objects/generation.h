/* Decides whether this cluster may delete objects from the bucket, and up to
 * which log index.
 *
 * A cluster writes into one folder of the bucket, its "generation". To "fork"
 * is to begin a new generation. The "horizon" is the log index up to which
 * unused objects may be deleted.
 *
 * Every node records two values in the catalog of objects: the id of the place
 * where its data lies (home, bucket/host_id.h), and its pin, which holds the
 * horizon back. The leader forks if the cluster's identity (lineage) or the
 * leader's home differs from the recorded one.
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

/* The leader's present step. LISTING and FORKING each begin from IDLE, and
 * return to it. */
enum generation_state {
	GENERATION_IDLE,
	GENERATION_LISTING, /* the checkpoints in the bucket are being listed */
	/* The identity of a new generation (this cluster's folder in the
	 * bucket) is being written to the object store. */
	GENERATION_FORKING,
};

struct generation {
	/* The caller sets the fields down to `archiver`, and zeroes the
	 * rest. */
	const struct objects_deps *deps;
	struct read_barrier *read_barrier;
	const struct chunk_gc *chunk_gc;
	const struct archiver *archiver;
	bool has_stopped;

	/* Tracks the pending log command that updates this node's record in the
	 * catalog of objects. */
	struct submit_once node_command;
	/* Tracks the leader's pending log command: FORK (begin a new bucket
	 * folder) or HORIZON (allow more deletions). */
	struct submit_once leader_command;
	int64_t pinned_raw_ns;
	enum generation_state state;
	/* The cluster writes into a numbered folder of the bucket, its
	 * generation. This is that number at the time when `state` last left
	 * GENERATION_IDLE. */
	uint64_t generation;
	uint64_t next_generation;

	/* The fields below describe the running listing of the checkpoints in
	 * the bucket. */
	/* The HORIZON command, which allows more objects to be deleted. It is
	 * proposed if the listing finds no checkpoint of another cluster. */
	struct catalog_horizon order;
	struct catalog_checkpoints stored;
	uint64_t horizon;
	/* The id of the newest checkpoint when the checkpoints in the bucket
	 * were last listed. */
	uint64_t looked_after;
	/* The name of a checkpoint object that the running listing of the
	 * bucket has found, but that this cluster's log does not know. */
	char unknown[OBJECT_NAME_BYTES];
	/* The value of `unknown` in the previous listing. A name proves that
	 * another cluster writes here only if it is unknown in two listings. */
	char suspect[OBJECT_NAME_BYTES];

	/* The raw time at which a full bucket last refused a checkpoint, and
	 * the number of objects that had been deleted by then
	 * (counters->deleted_objects). */
	int64_t full_raw_ns;
	uint64_t deleted_objects;
};

/* Call it once a second. */
void generation_tick(struct generation *gen);

#endif
