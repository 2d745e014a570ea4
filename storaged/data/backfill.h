/* Fetches chunks that the state names and this disk lacks, a few at a time.
 *
 * Three sources: the bad-chunk list, entries just applied (their chunks mostly
 * arrive by themselves, so they are looked at a little later), and a walk over
 * the unproven ids. The node's role says which chunks it needs: a witness
 * none, a keep-all node all, and others those that may not be evicted
 * (catalog.h).
 *
 * An id is unproven until its chunk was seen here with the state's hash
 * (copy_check.h), or no entry can name it any more. The note of the packs
 * stores those ids (STORAGE.md D15). So the walk after a start or a restored
 * base covers only what the node has missed.
 */
#ifndef RAFTFS_STORAGED_DATA_BACKFILL_H
#define RAFTFS_STORAGED_DATA_BACKFILL_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/command.h"
#include "storaged/core/copies/id_spans.h"
#include "storaged/core/record/kv.h"
#include "storaged/runtime.h"

struct backfill;

struct backfill_deps {
	const struct runtime *rt;
	struct state *state;
	struct work_pool *pool;
	struct packs *packs;
	struct chunks *chunks;
	struct cache *cache;
	const struct members *members;
	struct raftd_link *raftd_link;
	struct cluster *cluster;
	struct fetch *fetch;
	struct bad_chunks *bad_chunks;
	struct checkpoint *checkpoint;
	struct counters *counters;
	const bool *disk_full;
};

struct backfill *backfill_new(const struct backfill_deps *deps);
void backfill_free(struct backfill *backfill);

/* As state_events.named. */
void backfill_named(struct backfill *backfill,
		    const struct command_piece *piece);

/* All ids are unproven again. */
void backfill_doubt_all(struct backfill *backfill);

/* The chunks that walks have looked at since the start. */
uint64_t backfill_walked_count(const struct backfill *backfill);

/* The state has caught up: walk over the unproven ids. */
void backfill_walk(struct backfill *backfill);

/* The state was replaced by another: nothing is known of the changed chunks
 * before the next walk. */
void backfill_restart(struct backfill *backfill,
		      const struct id_spans *changed);

/* Whether a walk since then ended with all data that exists: a chunk counts as
 * lost when enough nodes were asked and none has it. raftd promotes a learner
 * (LocalFilling) only when, besides, no member can have a chunk of the
 * bad-chunk list.
 */
bool backfill_is_whole(const struct backfill *backfill);

/* The store is RETURNING since mode_index, and the last walk began in that mode
 * with no eviction under way, and found every chunk here. Returns the number of
 * that walk; 0: it is not so. */
uint64_t backfill_found_all(const struct backfill *backfill,
			    uint64_t mode_index);

/* The bad-chunk list has new chunks, or the members have changed. */
void backfill_wake(struct backfill *backfill);

/* Put the chunks that are still expected into the bad-chunk list, and try all
 * of the bad-chunk list again. backfill_is_working() is true until each was
 * tried, and the results are durable. */
void backfill_settle(struct backfill *backfill);
bool backfill_is_working(const struct backfill *backfill);

/* A peer has connected: it may have chunks that no other node had. */
void backfill_peer_came(struct backfill *backfill);

/* Chunks that were found missing, and are not here yet. */
uint64_t backfill_missing(const struct backfill *backfill);

/* Adds the chunks that entries have named, and that may not have arrived yet.
 * A node that is whole lacks no others, except those of the bad-chunk list. */
void backfill_awaited(const struct backfill *backfill, struct id_spans *ids);

/* No more are missing than the last walk could get from no node. */
bool backfill_lacks_only_lost(const struct backfill *backfill);

/* False: there is no sign that a chunk is missing. */
bool backfill_has_work(const struct backfill *backfill);

/* This chunk in use has no sound copy here, and has had its time to arrive by
 * itself. It may move the cursor of kv. */
bool backfill_lacks(const struct backfill *backfill, struct kv *kv,
		    uint64_t chunk);

#endif
