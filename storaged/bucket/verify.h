/* Reads chunks back from the object store, and compares them with the SHA-256
 * that the replicated state records. A node does this before it deletes its own
 * copy of a chunk, and in the periodic scrub. An object that fails is reported
 * to suspects.h. */
#ifndef RAFTFS_STORAGED_BUCKET_VERIFY_H
#define RAFTFS_STORAGED_BUCKET_VERIFY_H

#include "storaged/bucket/download.h"

struct verifier {
	/* The caller sets the first four fields, and zeroes the rest. */
	const struct objects_deps *deps;
	struct downloads *downloads;
	/* Gets the result for one chunk. verify_place() and verify_start()
	 * never call it before they return. */
	void (*done)(void *ctx, const struct download *download, bool is_sound);
	void *ctx;

	struct verify_job *jobs;
	uint32_t count; /* chunks that are being verified */
};

/* Begins to verify a chunk whose object and offset the caller already knows.
 * Copies the fields chunk, bytes, sha256, place and object of `what`. */
void verify_place(struct verifier *verifier, const struct download *what);

/* Begins to verify a chunk, and returns its size in bytes. Returns 0, and never
 * calls done(), if the chunk is freed or is not in the object store. */
uint32_t verify_start(struct verifier *verifier, struct kv *kv, uint64_t chunk);

/* Call it after downloads_stop() and bucket_stop(), and after the workers have
 * ended. */
void verify_fini(struct verifier *verifier);

#endif
