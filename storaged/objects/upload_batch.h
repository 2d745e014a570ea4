/* The chunks for one object, chosen from the catalog. No I/O. */
#ifndef RAFTFS_STORAGED_OBJECTS_UPLOAD_BATCH_H
#define RAFTFS_STORAGED_OBJECTS_UPLOAD_BATCH_H

#include "storaged/core/objects/catalog.h"

struct upload_batch {
	uint32_t room; /* the batch's size limit in bytes; set by the caller */
	uint32_t bytes;
	uint32_t count;
	bool is_full;
	bool is_rewrite; /* its chunks come from other objects */
	struct upload_batch_piece {
		struct command_piece chunk;
		uint32_t offset;
		bool is_loaded;
		bool is_wrong; /* the chunk was read, but had the wrong hash */
	} pieces[CATALOG_CHUNKS_MAX];
};

/* Add the waiting chunks after *cursor and below `end`, and move the cursor. */
void upload_batch_add_waiting(struct upload_batch *batch, struct kv *kv,
			      uint64_t *cursor, uint64_t end);

/* Add the chunks in use of the next objects of a set, after the id *cursor. The
 * cursor becomes 0 at the end of the set. Sparse objects of another cluster are
 * passed over, because they could not be deleted. */
void upload_batch_add_objects(struct upload_batch *batch, struct kv *kv,
			      enum catalog_set set, uint64_t *cursor);

/* Writes the entries of OBJECT_OP_STORE for the loaded pieces. Returns the
 * number of bytes written. */
size_t upload_batch_entries(const struct upload_batch *batch, uint8_t *entries);

#endif
