/* Applies committed entries to the state, in batches.
 *
 * All entries that come in one turn of the loop form one batch. A batch that
 * grows long ends earlier, and the loop handles its other events before the
 * next batch. Many batches share one transaction of the state. Their entries
 * stay in memory until that transaction is committed.
 */
#ifndef RAFTFS_STORAGED_LOG_APPLIER_H
#define RAFTFS_STORAGED_LOG_APPLIER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/latency.h"
#include "proto/local.pb-c.h"
#include "storaged/runtime.h"

struct applier;

struct applier_deps {
	const struct runtime *rt;
	struct state *state;
	struct unapplied *unapplied;
	const bool *restoring;
	/* Called between two log entries whose timestamps lie in different
	 * seconds, after the first is applied. So all nodes that keep up with
	 * the log make this call at the same log indexes. */
	void (*second_ended)(void *ctx);
	void *ctx;
};

/* Returns NULL if out of memory. */
struct applier *applier_new(const struct applier_deps *deps);
void applier_free(struct applier *applier); /* may be NULL */

/* Takes the next entries, and owns `committed` from now on. The state's events
 * (state.h) report the results. Returns true if a new term began; earlier
 * entries that were not committed are then void. */
bool applier_take(struct applier *applier,
		  DistributedFs__LocalCommitted *committed);

/* Commits the state's transaction, so that a copy of the state has all applied
 * entries. */
void applier_commit(struct applier *applier);

/* Like applier_commit(), and also drops the received entries that are not yet
 * applied. raftd sends them again when it has a new connection to storaged. */
void applier_forget(struct applier *applier);

/* Returns the commit index that raftd has last reported. */
uint64_t applier_commit_index(const struct applier *applier);

/* Returns statistics of the time that applying one log entry takes. */
const struct latency *applier_latency(const struct applier *applier);

/* Returns the total size of the committed commands that have arrived since the
 * start. */
uint64_t applier_log_bytes(const struct applier *applier);

#endif
