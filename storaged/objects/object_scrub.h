/* The leader checks the objects, so that a loss is noticed while nodes still
 * have copies (STORAGE.md E1b).
 *
 * A pass reads all chunks in use back, object by object, and compares their
 * hashes. Its progress goes to the log, so the next leader continues it. Beside
 * that, a probe asks for the last byte of one object each second.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_OBJECT_SCRUB_H
#define RAFTFS_STORAGED_OBJECTS_OBJECT_SCRUB_H

#include "proto/scrub.pb-c.h"
#include "storaged/bucket/verify.h"
#include "storaged/core/copies/pass.h"

struct object_scrub {
	/* The caller sets the first two fields, and zeroes the rest. */
	const struct objects_deps *deps;
	struct downloads *downloads;

	bool has_stopped;
	uint64_t
		/* A copy of catalog.mode_index, the log index at which the
		 * object store's mode was last set. If the two differ, `pass`
		 * is loaded again from the state. It is 0 on a node that does
		 * not lead. */
		mode_index;
	/* Progress of the present pass; its cursor is the id of the last
	 * checked object. */
	struct pass pass;
	/* Objects with a higher id than this are left for the next pass. */
	uint64_t last_object;
	struct verifier verifier;
	struct ev_timer turn;
	/* The id of the object that is being read, which follows pass.cursor; 0
	 * if no object is being read. */
	uint64_t reading;
	uint64_t reading_bytes;
	bool has_failed; /* a chunk of the object `reading` has failed */

	bool is_hurry_wanted;
	bool must_save;
	int64_t saved_raw_ns;
	struct submit_once saving;

	struct catalog_object probed;
	bool is_probing;
};

void object_scrub_init(struct object_scrub *scrub);
/* Call object_scrub_stop() before submit_stop(), and object_scrub_fini() after
 * the workers have ended. Both accept a zeroed struct. */
void object_scrub_stop(struct object_scrub *scrub);
void object_scrub_fini(struct object_scrub *scrub);

/* Call it once a second. */
void object_scrub_tick(struct object_scrub *scrub);

/* Begin a pass without a rate limit, if this node leads. */
void object_scrub_hurry(struct object_scrub *scrub);

/* Fills *status with the progress of the pass that checks all objects. The
 * leader reports its running pass. A follower reports the progress that the log
 * last recorded. */
void object_scrub_status(const struct object_scrub *scrub,
			 const struct catalog *catalog,
			 DistributedFs__ScrubPass *status);

#endif
