/* Applies committed entries to the state, in batches.
 *
 * All that comes in one turn of the loop is one batch. One that grows long ends
 * earlier, and the loop handles its other events before the next. Many batches
 * are one transaction; until it is committed their entries stay in memory.
 */
#ifndef RAFTFS_STORAGED_LOG_APPLIER_H
#define RAFTFS_STORAGED_LOG_APPLIER_H

#include "common/latency.h"
#include "proto/local.pb-c.h"
#include "storaged/storaged.h"

struct batches;

struct batches *batches_new(struct storaged *s); /* NULL: out of memory */
void batches_free(struct batches *batches);	 /* may be NULL */

/* Take the next entries; owned from here on. The state's events (state.h)
 * report the results. True: a new term began, and earlier entries that were not
 * committed are void. */
bool batches_take(struct batches *batches,
		  DistributedFs__LocalCommitted *committed);

/* Commit what is applied, so that a copy of the state has it. */
void batches_commit(struct batches *batches);

/* The same, and drop what is not applied: raftd sends it again over
 * the next link. */
void batches_forget(struct batches *batches);

/* raftd last said the log is committed up to here. */
uint64_t batches_commit_index(const struct batches *batches);

/* How long it took to apply each entry. */
const struct latency *batches_latency(const struct batches *b);

#endif
