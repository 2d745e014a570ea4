/* Chooses the chunks that are uploaded together as one object of the object
 * store. It only reads the catalog of objects in the state, and does no I/O. */
#ifndef RAFTFS_STORAGED_OBJECTS_UPLOAD_BATCH_H
#define RAFTFS_STORAGED_OBJECTS_UPLOAD_BATCH_H

#include "storaged/core/objects/catalog.h"

struct upload_batch {
	uint32_t room; /* the batch's size limit in bytes; set by the caller */
	uint32_t bytes;
	uint32_t count;
	bool is_full;
	/* The batch copies chunks that are already in other objects. */
	bool is_rewrite;
	struct upload_batch_piece {
		struct command_piece chunk;
		uint32_t offset;
		bool is_loaded;
		bool is_wrong; /* the chunk was read, but had the wrong hash */
	} pieces[CATALOG_CHUNKS_MAX];
};

/* Adds chunks that wait for their upload, with ids above *cursor and below
 * `end`. Advances *cursor past the chunks that it has handled. */
void upload_batch_add_waiting(struct upload_batch *batch, struct kv *kv,
			      uint64_t *cursor, uint64_t end);

/* Adds chunks that must be uploaded again. It visits the objects in `set` with
 * ids above *cursor, and takes those of their chunks that are still used.
 * *cursor advances, and becomes 0 at the end of the set.
 *
 * A mostly unused (sparse) object is skipped if another cluster wrote it,
 * because this cluster could not delete it afterwards.
 */
void upload_batch_add_objects(struct upload_batch *batch, struct kv *kv,
			      enum catalog_set set, uint64_t *cursor);

/* Encodes the batch's loaded chunks into `entries`, for the log command
 * OBJECT_OP_STORE, which records the uploaded object. Returns the number of
 * bytes written. */
size_t upload_batch_entries(const struct upload_batch *batch, uint8_t *entries);

#endif
