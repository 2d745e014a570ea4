/* The chunks of which this node should have a sound copy, and has none
 * (STORAGE.md E3).
 *
 *	          bad_chunks_note()           bad_chunks_failed()
 *	unlisted --------------> untried -----------------> waiting, or lost
 *	    ^                       ^----bad_chunks_retry_all()------'
 *	    '--bad_chunks_clear(): the copy was replaced, or is not needed
 *
 * Reads and the scrub note chunks, and backfill.h fetches them. The bad-chunk
 * list holds BAD_CHUNKS_MAX chunks. For further chunks it keeps only spans of
 * ids, and is incomplete until the scrub has read those spans again. No call
 * does I/O or reads the state.
 */
#ifndef RAFTFS_STORAGED_DATA_BAD_CHUNKS_H
#define RAFTFS_STORAGED_DATA_BAD_CHUNKS_H

#include "common/table.h"
#include "storaged/core/copies/id_spans.h"

#define BAD_CHUNKS_MAX 8192u

/* A zeroed struct is an empty list. */
struct bad_chunks {
	/* This node's files of large chunks; may be NULL. While their disk is
	 * out of service, no large chunk is added to the list or counted as
	 * lost. */
	const struct chunks *chunks;
	struct table entries;
	size_t untried_count;
	uint64_t changes; /* grows whenever the list changes */
	/* Ranges of ids that contain the bad chunks that did not fit into
	 * `entries`. */
	struct id_spans overflow;
	/* Ranges of ids that the background check of the disk (the scrub) has
	 * taken from `overflow`, and is reading again. */
	struct id_spans rereading;
	/* True while this node has not caught up with the log. Its outdated
	 * state may refer to chunks that all nodes have rightly deleted since.
	 * So no chunk counts as lost meanwhile. */
	bool is_behind;
	/* True if a small chunk was fetched into a pack file, and the pack
	 * files were not synced since. */
	bool has_unsynced;
};

void bad_chunks_fini(struct bad_chunks *bad_chunks);

void bad_chunks_note(struct bad_chunks *bad_chunks, uint64_t chunk);
/* Reports that fetching the chunk has failed: lists the chunk, and delays the
 * next attempt. is_lost says that every member has answered, and that the chunk
 * cannot be rebuilt even from all their copies together. */
void bad_chunks_failed(struct bad_chunks *bad_chunks, uint64_t chunk,
		       bool is_lost);
void bad_chunks_clear(struct bad_chunks *bad_chunks, uint64_t chunk);
void bad_chunks_retry_all(struct bad_chunks *bad_chunks);

/* Returns true if the disk for this chunk is out of service, so that the copy
 * may still be intact. Meanwhile the node does not count as having all data.
 * The node checks all chunks when the disk is back. */
bool bad_chunks_is_out(const struct bad_chunks *bad_chunks, uint64_t chunk);

bool bad_chunks_is_complete(const struct bad_chunks *bad_chunks);
bool bad_chunks_has(const struct bad_chunks *bad_chunks, uint64_t chunk);
size_t bad_chunks_count(const struct bad_chunks *bad_chunks);

/* Finds a chunk that is due to be fetched again, looking only at the next few
 * of the list. Returns false if none is due. The caller ends the attempt with
 * bad_chunks_failed() or bad_chunks_clear(). */
bool bad_chunks_take_due(struct bad_chunks *bad_chunks, uint64_t *chunk);

/* Writes the ids of all bad chunks, or only of those lost on all nodes, in
 * ascending order. ids may be NULL. Returns their number. */
size_t bad_chunks_list(const struct bad_chunks *bad_chunks, bool only_lost,
		       uint64_t *ids);

#endif
