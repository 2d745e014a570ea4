/* Applies committed entries to the state, in batches.
 *
 * All that comes in one turn of the loop is one batch. One that grows long ends
 * earlier, and the loop handles its other events before the next. Many batches
 * are one transaction; until it is committed their entries stay in memory.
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
	/* The applied state ends with the last entry of a second of log time.
	 * All nodes that keep up report the same entries. */
	void (*second_ended)(void *ctx);
	void *ctx;
};

/* NULL: out of memory. */
struct applier *applier_new(const struct applier_deps *deps);
void applier_free(struct applier *applier); /* may be NULL */

/* Take the next entries; owned from here on. The state's events (state.h)
 * report the results. True: a new term began, and earlier entries that were not
 * committed are void. */
bool applier_take(struct applier *applier,
		  DistributedFs__LocalCommitted *committed);

/* Commit what is applied, so that a copy of the state has it. */
void applier_commit(struct applier *applier);

/* The same, and drop what is not applied: raftd sends it again over
 * the next link. */
void applier_forget(struct applier *applier);

/* raftd last said the log is committed up to here. */
uint64_t applier_commit_index(const struct applier *applier);

/* How long it took to apply each entry. */
const struct latency *applier_latency(const struct applier *applier);

/* Of all committed commands that have arrived since the start. */
uint64_t applier_log_bytes(const struct applier *applier);

#endif
