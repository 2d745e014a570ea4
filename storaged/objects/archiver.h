/* While this node leads, uploads a copy of the state (a checkpoint) to the
 * object store every objects.checkpoint_interval. proto/archive.h has the
 * format. In the steps below, BEGIN and STORE are log commands, and the parts
 * and the manifest are uploaded objects.
 *
 *	idle -> local checkpoint -> BEGIN -> parts -> manifest -> STORE -> idle
 *
 * A PUT that is not confirmed is repeated under its name, with growing pauses.
 * After any other failure, the archiver proposes ABANDON and begins again
 * later. It needs memory for only one part.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_ARCHIVER_H
#define RAFTFS_STORAGED_OBJECTS_ARCHIVER_H

#include "storaged/bucket/store_probe.h"

struct archiver;

struct archiver_deps {
	const struct objects_deps *objects;
	struct snapshots *snapshots;
	struct checkpoint *checkpoint;
	struct chunk_gc *chunk_gc;
	struct fetch *fetch;
	const struct readchunk_deps *readchunk;
};

/* Returns NULL if out of memory. */
struct archiver *archiver_new(const struct archiver_deps *deps);
/* After archiver_stop(), no further step begins. Call archiver_free() when the
 * archiver's requests to other modules have ended. Both accept NULL. */
void archiver_stop(struct archiver *archiver);
void archiver_free(struct archiver *archiver);

/* Call it once a second. */
void archiver_tick(struct archiver *archiver);

/* If this node leads, uploads a checkpoint of the present state without waiting
 * for objects.checkpoint_interval to pass. */
void archiver_want(struct archiver *archiver);

/* Returns the age of the newest checkpoint in the object store, or -1 if there
 * is none. Only the folder that this cluster now writes to (its generation)
 * counts. On a follower that has applied no entry since its start, the age is
 * too low. */
int64_t archiver_age_ns(const struct archiver *archiver);

/* Returns true if the bucket may have lost objects that its newest checkpoint
 * needs. The "horizon" is a log index. Objects that were last used before it
 * may be deleted. So if the horizon is later than the checkpoint, the data of
 * files that were changed or removed since the checkpoint may be gone. */
bool archiver_is_passed(const struct archiver *archiver,
			const struct catalog *catalog);

/* Returns the raw-clock time at which the object store last refused a
 * checkpoint. Returns 0 unless the object store counts as full
 * (upload_stall_is_full()). */
int64_t archiver_full_raw_ns(const struct archiver *archiver);

#endif
