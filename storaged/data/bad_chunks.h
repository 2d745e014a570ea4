/* The chunks of which this node should have a sound copy, and has none
 * (STORAGE.md E3).
 *
 *	          bad_chunks_note()           bad_chunks_failed()
 *	unlisted --------------> untried -----------------> waiting, or lost
 *	    ^                       ^----bad_chunks_retry_all()------'
 *	    '--bad_chunks_clear(): the copy was replaced, or is not needed
 *
 * Reads and the scrub note chunks, and backfill.h fetches them. The bad-chunk
 * list holds BAD_CHUNKS_MAX chunks. Of more it keeps only spans of ids, and is
 * incomplete until the scrub has read those again.
 * No call does I/O or reads the state.
 */
#ifndef RAFTFS_STORAGED_DATA_BAD_CHUNKS_H
#define RAFTFS_STORAGED_DATA_BAD_CHUNKS_H

#include "common/table.h"
#include "storaged/core/copies/id_spans.h"

#define BAD_CHUNKS_MAX 8192u

/* All zero: it is empty. */
struct bad_chunks {
	/* Or NULL. While its disk is out, no large chunk is added or lost. */
	const struct chunks *chunks;
	struct table entries;
	size_t untried_count;
	uint64_t changes;	   /* counts the changes of the lists */
	struct id_spans overflow;  /* has the chunks that did not fit */
	struct id_spans rereading; /* the scrub has taken these from there */
	/* The state has not caught up. It may name chunks that all nodes have
	 * deleted since, so none counts as lost. */
	bool is_behind;
	/* A small chunk was fetched, and the packs were not synced since. */
	bool has_unsynced;
};

void bad_chunks_fini(struct bad_chunks *bad_chunks);

void bad_chunks_note(struct bad_chunks *bad_chunks, uint64_t chunk);
/* Note the chunk, and delay the next attempt. is_lost: every member has
 * answered, and their copies together do not make the chunk. */
void bad_chunks_failed(struct bad_chunks *bad_chunks, uint64_t chunk,
		       bool is_lost);
void bad_chunks_clear(struct bad_chunks *bad_chunks, uint64_t chunk);
void bad_chunks_retry_all(struct bad_chunks *bad_chunks);

/* The disk of this chunk is out, so the copy may be sound. The node is not
 * whole meanwhile, and looks for all chunks when the disk is back. */
bool bad_chunks_is_out(const struct bad_chunks *bad_chunks, uint64_t chunk);

bool bad_chunks_is_complete(const struct bad_chunks *bad_chunks);
bool bad_chunks_has(const struct bad_chunks *bad_chunks, uint64_t chunk);
size_t bad_chunks_count(const struct bad_chunks *bad_chunks);

/* Finds a chunk whose next attempt is due, among the next few. The caller ends
 * the attempt with bad_chunks_failed() or bad_chunks_clear(). */
bool bad_chunks_take_due(struct bad_chunks *bad_chunks, uint64_t *chunk);

/* Writes all ids, or only the lost ones, in ascending order. ids may be NULL.
 * Returns their number. */
size_t bad_chunks_list(const struct bad_chunks *bad_chunks, bool only_lost,
		       uint64_t *ids);

#endif
