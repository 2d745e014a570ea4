/* A specimen: a part of an object whose content this node can verify.
 *
 * It is the manifest of a checkpoint, or a chunk with its SHA-256. A node that
 * reads it has the right bucket, prefix and key, as if it had read the identity
 * of that generation.
 */
#ifndef RAFTFS_STORAGED_BUCKET_SPECIMEN_H
#define RAFTFS_STORAGED_BUCKET_SPECIMEN_H

#include "proto/object_name.h"
#include "storaged/core/objects/catalog.h"
#include "storaged/core/query.h"

/* All zero at first. */
struct specimen {
	/* What to read. */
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

/* Chooses the next specimen: each checkpoint in turn, and then one more data
 * object. Returns false if this call found no specimen. */
bool specimen_choose(struct specimen *specimen, struct kv *kv,
		     uint64_t generation);

/* Returns true if `got` has the expected bytes. Pass an empty `got` if the read
 * has failed. */
bool specimen_judge(struct specimen *specimen, struct bytes got);

#endif
