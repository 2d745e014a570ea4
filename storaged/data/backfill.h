/* Fetches chunks that the state names and this disk lacks, a few at a time.
 *
 * Missing chunks are found in three ways: in the bad-chunk list, in entries
 * that were just applied, and by a walk over the unproven ids. The chunks of
 * new entries mostly arrive by themselves, so they are checked a little later.
 * The node's role says which chunks it needs: a witness none, a keep-all node
 * all, and others those that may not be evicted (catalog.h).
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

/* The handler for state_events.named. */
void backfill_named(struct backfill *backfill,
		    const struct command_piece *piece);

/* Makes all ids unproven again. */
void backfill_doubt_all(struct backfill *backfill);

/* Returns the number of chunks that walks have checked since the start. */
uint64_t backfill_walked_count(const struct backfill *backfill);

/* Call it when the state has caught up. It begins a walk over the unproven
 * ids. */
void backfill_walk(struct backfill *backfill);

/* Call it when the state was replaced. The chunks in `changed` are unproven
 * until the next walk. */
void backfill_restart(struct backfill *backfill,
		      const struct id_spans *changed);

/* Returns true if a walk since the start or the last backfill_restart() has
 * ended with all data that still exists. A chunk counts as lost when enough
 * nodes were asked and none has it. raftd promotes a learner (LocalFilling)
 * only if this is true and, in addition, no member can have a chunk of the
 * bad-chunk list. */
bool backfill_is_whole(const struct backfill *backfill);

/* Returns the number of the last walk if that walk found every chunk on this
 * disk, and 0 otherwise. The walk must have begun with no eviction under way,
 * in the object store's mode RETURNING that was set at mode_index. */
uint64_t backfill_found_all(const struct backfill *backfill,
			    uint64_t mode_index);

/* Call it when the bad-chunk list has new chunks, or the members have
 * changed. */
void backfill_wake(struct backfill *backfill);

/* Put the chunks that are still expected into the bad-chunk list, and try all
 * of the bad-chunk list again. backfill_is_working() is true until each was
 * tried, and the results are durable. */
void backfill_settle(struct backfill *backfill);
bool backfill_is_working(const struct backfill *backfill);

/* Call it when a peer has connected. That peer may have chunks that no other
 * node had. */
void backfill_peer_came(struct backfill *backfill);

/* Returns the number of chunks that were found missing, and are not here
 * yet. */
uint64_t backfill_missing(const struct backfill *backfill);

/* Adds to *ids the chunks that entries have named, and that may not have
 * arrived yet. If backfill_is_whole() is true, the node lacks no other chunks,
 * except those of the bad-chunk list. */
void backfill_awaited(const struct backfill *backfill, struct id_spans *ids);

/* Returns true if no more chunks are missing than the last walk has found to be
 * lost on all nodes. */
bool backfill_lacks_only_lost(const struct backfill *backfill);

/* Returns false if there is no sign that a chunk is missing. */
bool backfill_has_work(const struct backfill *backfill);

/* Returns true if this chunk, which is in use, has no sound copy here, although
 * it has had time to arrive by itself. The call may move the cursor of `kv`. */
bool backfill_lacks(const struct backfill *backfill, struct kv *kv,
		    uint64_t chunk);

#endif
