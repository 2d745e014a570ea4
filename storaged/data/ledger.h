/* The chunks of which this node should have a sound copy, and has none
 * (SAFETY.md E3).
 *
 *	          ledger_note()           ledger_failed()
 *	unlisted --------------> untried -----------------> waiting, or lost
 *	    ^                       ^----ledger_retry_all()------'
 *	    '--ledger_clear(): the copy was replaced, or is not needed
 *
 * Reads and the scrub note chunks, and backfill.h fetches them. The ledger
 * holds LEDGER_MAX chunks. Of more it keeps only spans of ids, and is
 * incomplete until the scrub has read those again.
 * No call does I/O or reads the state.
 */
#ifndef RAFTFS_STORAGED_DATA_LEDGER_H
#define RAFTFS_STORAGED_DATA_LEDGER_H

#include "common/table.h"
#include "storaged/core/copies/id_spans.h"

#define LEDGER_MAX 8192u

/* All zero: it is empty. */
struct ledger {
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

void ledger_fini(struct ledger *ledger);

void ledger_note(struct ledger *ledger, uint64_t chunk);
/* Note the chunk, and delay the next attempt. is_lost: every member has
 * answered, and their copies together do not make the chunk. */
void ledger_failed(struct ledger *ledger, uint64_t chunk, bool is_lost);
void ledger_clear(struct ledger *ledger, uint64_t chunk);
void ledger_retry_all(struct ledger *ledger);

bool ledger_is_complete(const struct ledger *ledger);
bool ledger_has(const struct ledger *ledger, uint64_t chunk);
size_t ledger_count(const struct ledger *ledger);

/* Finds a chunk whose next attempt is due, among the next few. The caller ends
 * the attempt with ledger_failed() or ledger_clear(). */
bool ledger_take_due(struct ledger *ledger, uint64_t *chunk);

/* Writes all ids, or only the lost ones, in ascending order. ids may be NULL.
 * Returns their number. */
size_t ledger_list(const struct ledger *ledger, bool only_lost, uint64_t *ids);

#endif
