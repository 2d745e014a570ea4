/* Chooses and verifies a "specimen": a part of an object in the object store
 * whose right content this node knows.
 *
 * A specimen is the manifest of an uploaded checkpoint, or a chunk with a known
 * SHA-256. A node that can read a specimen has the right bucket, prefix and
 * encryption key. This proof replaces the usual one, a read of the cluster's
 * object `identity`.
 */
#ifndef RAFTFS_STORAGED_BUCKET_SPECIMEN_H
#define RAFTFS_STORAGED_BUCKET_SPECIMEN_H

#include "proto/object_name.h"
#include "storaged/core/objects/catalog.h"
#include "storaged/core/query.h"

/* The state of the search for a specimen. The caller zeroes it at first. */
struct specimen {
	/* The object to read, and the range of bytes in it. */
	char name[OBJECT_NAME_BYTES];
	uint32_t offset, bytes;

	struct catalog_object object;
	/* the chunk to verify, if `object` is a data object */
	struct query_chunk chunk;
	/* The ids of the last checkpoint and the last data object that could
	 * not be verified. */
	uint64_t failed_checkpoint;
	uint64_t failed_data;
};

/* Chooses the next object to verify, and sets the fields of *specimen that say
 * what to read. While verifications fail, successive calls try all checkpoints
 * in turn, and then the data objects. Returns false if this call found nothing
 * to read. */
bool specimen_choose(struct specimen *specimen, struct kv *kv,
		     uint64_t generation);

/* Returns true if `got` has the expected bytes. Pass an empty `got` if the read
 * has failed. */
bool specimen_judge(struct specimen *specimen, struct bytes got);

#endif
