/* Reads chunks back from the object store, and compares them with their SHA-256
 * in the state. That is the evidence for eviction, and the work of the scrub.
 * A failure makes the object a suspect (suspects.h). */
#ifndef RAFTFS_STORAGED_BUCKET_VERIFY_H
#define RAFTFS_STORAGED_BUCKET_VERIFY_H

#include "storaged/bucket/download.h"

struct verifier {
	/* Set by the caller; the rest is zero at first. */
	const struct objects_deps *deps;
	struct downloads *downloads;
	/* Never called from inside the functions below. */
	void (*done)(void *ctx, const struct download *download, bool is_sound);
	void *ctx;

	struct verify_job *jobs;
	uint32_t count; /* of chunks under way */
};

/* Copies the chunk, bytes, hash, place and object of `what`. */
void verify_place(struct verifier *verifier, const struct download *what);

/* Returns the bytes of the chunk. 0: it is free, or has no place in the store,
 * and done() is not called. */
uint32_t verify_start(struct verifier *verifier, struct kv *kv, uint64_t chunk);

/* After downloads_stop(), bucket_stop() and the workers. */
void verify_fini(struct verifier *verifier);

#endif
