/* Reads every chunk on this disk back, and compares it with the hash in the
 * state (SAFETY.md E1). core/copies/pass.h says when and how fast.
 *
 * A copy that is damaged or absent goes into the ledger, and backfill.h
 * replaces it. The pass and the ledger are kept in the file `scrub`, so both
 * outlive the process.
 *
 * Each large chunk is also hashed by one node soon after it was written,
 * because until then only the writing node has computed its hash (E5).
 */
#ifndef RAFTFS_STORAGED_COPIES_SCRUB_H
#define RAFTFS_STORAGED_COPIES_SCRUB_H

#include "proto/scrub.pb-c.h"
#include "storaged/runtime.h"

struct scrub;

struct scrub_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct chunks *chunks;
	const struct members *members;
	struct read_barrier *read_barrier;
	struct ledger *ledger;
	struct backfill *backfill;
	struct counters *counters;
};

/* Loads the file. NULL: no memory. */
struct scrub *scrub_new(const struct scrub_deps *deps);
/* Begin nothing more. Free it after the workers. Both take NULL. */
void scrub_stop(struct scrub *scrub);
void scrub_free(struct scrub *scrub);

/* Once a second. */
void scrub_tick(struct scrub *scrub);

/* The state has all that was committed when it was opened. */
void scrub_caught_up(struct scrub *scrub);
/* The state was replaced: a new pass follows when it has caught up. */
void scrub_restart(struct scrub *scrub);

/* An entry has named this large chunk. */
void scrub_named(struct scrub *scrub, uint64_t chunk);

/* Catch up with the log, try all repairs again, and read as `depth` says.
 * scrub_is_working() is true until all of that has ended. */
void scrub_verify(struct scrub *scrub, DistributedFs__VerifyDepth depth);
bool scrub_is_working(const struct scrub *scrub);

/* As far as this node knows, it has a sound copy of each chunk that it needs
 * and that the ledger does not list. */
bool scrub_is_complete(const struct scrub *scrub);

void scrub_status(const struct scrub *scrub, DistributedFs__ScrubPass *status);

#endif
