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
	/* Set by the caller; the rest is zero at first. */
	const struct objects_deps *deps;
	struct downloads *downloads;

	bool has_stopped;
	uint64_t
		mode_index; /* of the catalog that `pass` belongs to; 0: none */
	struct pass pass;   /* its cursor is the last object that is done */
	uint64_t last_object; /* later ones are left to the next pass */
	struct verifier verifier;
	struct ev_timer turn;
	uint64_t reading; /* the object after the cursor; 0: none is read */
	uint64_t reading_bytes;
	bool has_failed; /* a chunk of it has */

	bool is_hurry_wanted;
	bool must_save;
	int64_t saved_raw_ns;
	struct submit_once saving;

	struct catalog_object probed;
	bool is_probing;
};

void object_scrub_init(struct object_scrub *scrub);
/* Before submit_stop(), and after the workers. Both take one that is zero. */
void object_scrub_stop(struct object_scrub *scrub);
void object_scrub_fini(struct object_scrub *scrub);

/* Once a second. */
void object_scrub_tick(struct object_scrub *scrub);

/* Begin a pass without a rate limit, if this node leads. */
void object_scrub_hurry(struct object_scrub *scrub);

/* The leader's pass; on a follower, as the log last told it. */
void object_scrub_status(const struct object_scrub *scrub,
			 const struct catalog *catalog,
			 DistributedFs__ScrubPass *status);

#endif
