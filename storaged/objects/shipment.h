/* One object on its way into the store: the steps of uploader.h after the
 * choice.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_SHIPMENT_H
#define RAFTFS_STORAGED_OBJECTS_SHIPMENT_H

#include "common/os/work.h"
#include "storaged/data/readchunk.h"
#include "storaged/objects/cargo.h"
#include "storaged/objects/reach.h"

#define SHIPMENT_READS 4u /* at a time */

struct shipment {
	struct work work; /* first: a work is its shipment */
	/* Set by the owner. */
	const struct objects_deps *deps;
	const struct readchunk_deps *readchunk;
	const bool *has_stopped;
	/* is_whole: all chunks of the cargo are stored. Never called from
	 * inside shipment_start(). */
	void (*done)(struct shipment *shipment, bool is_whole);
	void *ctx;
	struct cargo cargo;
	uint64_t generation;

	bool is_under_way;
	bool awaits_id;
	uint64_t id; /* 0: none yet */
	uint64_t salt;
	struct bucket_body
		body; /* kept for the next object; the owner frees it */
	uint32_t next_piece;
	uint32_t loaded_count;
	bool is_reading; /* inside the loop that starts reads */
	struct shipment_read {
		struct shipment *shipment;
		struct cargo_piece *piece; /* NULL: free */
	} reads[SHIPMENT_READS];
};

/* The cargo is not empty. False: no memory. */
RFS_MUST_USE bool shipment_start(struct shipment *shipment);

#endif
