/* Reads chunks back from the object store, and compares them with their SHA-256
 * in the state. That is the evidence for eviction, and the work of the scrub.
 * A failure makes the object a suspect (suspects.h). */
#ifndef RAFTFS_STORAGED_BUCKET_VERIFY_H
#define RAFTFS_STORAGED_BUCKET_VERIFY_H

#include "storaged/bucket/download.h"

struct verifier {
	/* The caller sets the first four fields, and zeroes the rest. */
	const struct objects_deps *deps;
	struct downloads *downloads;
	/* Never called from inside the functions below. */
	void (*done)(void *ctx, const struct download *download, bool is_sound);
	void *ctx;

	struct verify_job *jobs;
	uint32_t count; /* chunks that are being verified */
};

/* Begins to verify a chunk at a given place. Copies the fields chunk, bytes,
 * sha256, place and object of `what`. */
void verify_place(struct verifier *verifier, const struct download *what);

/* Begins to verify a chunk, and returns its size in bytes. Returns 0, and never
 * calls done(), if the chunk is freed or has no place in the object store. */
uint32_t verify_start(struct verifier *verifier, struct kv *kv, uint64_t chunk);

/* Call it after downloads_stop() and bucket_stop(), and after the workers have
 * ended. */
void verify_fini(struct verifier *verifier);

#endif
