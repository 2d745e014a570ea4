/* Fetches chunks that files use but this node's disk lacks, a few at a time.
 *
 * Missing chunks are found in three ways: in the list of bad chunks, in log
 * entries that were just applied, and by a walk over the "unproven" chunk ids.
 * The chunks of new entries mostly arrive by themselves, so they are checked a
 * little later. The node's role says which chunks it needs. A witness needs
 * none, a keep-all node all, and other nodes those that may not be evicted
 * (catalog.h).
 *
 * An id is unproven until its chunk was seen here with the right hash
 * (copy_check.h), or until no log entry can use the id any more. The unproven
 * ids are saved on disk, in the note file of the packs (STORAGE.md D15). So the
 * walk after a start or a restored state covers only what the node has missed.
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

/* Reports that an applied log entry uses this chunk, so that the chunk is
 * fetched if it does not arrive. The handler for state_events.named. */
void backfill_named(struct backfill *backfill,
		    const struct command_piece *piece);

/* Forgets which chunks are known to be on this disk, so that the next walk
 * checks them all. */
void backfill_doubt_all(struct backfill *backfill);

/* Returns the number of chunks that walks have checked since the start. */
uint64_t backfill_walked_count(const struct backfill *backfill);

/* Call it when this node has caught up with the log. It begins a walk over the
 * chunk ids that are not known to be on this disk. */
void backfill_walk(struct backfill *backfill);

/* Call it when this node's database was replaced. The chunks in `changed` do
 * not count as being on this disk until the next walk over the chunk ids has
 * checked them. */
void backfill_restart(struct backfill *backfill,
		      const struct id_spans *changed);

/* Returns true if this disk has all chunks that it needs, except lost ones. A
 * chunk is lost if enough nodes were asked and none has it. The result is false
 * until a walk over the chunk ids has finished since the start or the last
 * backfill_restart().
 *
 * raftd promotes a learner to voter only if this is true (LocalFilling). In
 * addition, no member may have a chunk that is on this node's list of bad
 * chunks.
 */
bool backfill_is_whole(const struct backfill *backfill);

/* When the object store is being turned off (the mode RETURNING), each node
 * fetches its data back from it. This function tells whether this node has
 * finished. mode_index is the log index at which that mode was set.
 *
 * If the last walk over the chunk ids found every chunk on this disk, returns
 * that walk's serial number; otherwise 0. A walk counts only if it began in
 * that mode, while no local copies were being evicted.
 */
uint64_t backfill_found_all(const struct backfill *backfill,
			    uint64_t mode_index);

/* Call it when the bad-chunk list has new chunks, or the members have
 * changed. */
void backfill_wake(struct backfill *backfill);

/* Normally the chunks of new log entries get some time to arrive from their
 * writer. This call ends that wait. It adds those chunks to the list of bad
 * chunks, and tries to fetch that whole list again. backfill_is_working() is
 * true until each chunk was tried, and the results are durable. */
void backfill_settle(struct backfill *backfill);
bool backfill_is_working(const struct backfill *backfill);

/* Call it when a peer has connected. That peer may have chunks that no other
 * node had. */
void backfill_peer_came(struct backfill *backfill);

/* Returns the number of chunks that were found missing, and are not here
 * yet. */
uint64_t backfill_missing(const struct backfill *backfill);

/* Adds to *ids the chunks that recent log entries use, and that may not have
 * arrived from their writer yet. If backfill_is_whole() is true, the node lacks
 * no other chunks, except those on the list of bad chunks. */
void backfill_awaited(const struct backfill *backfill, struct id_spans *ids);

/* Returns true if all chunks that this node lacks seem to be lost, that is, no
 * other node has them either. The function only compares two counts: the chunks
 * missing here, and those that the last walk over the chunk ids found lost. */
bool backfill_lacks_only_lost(const struct backfill *backfill);

/* Returns false if there is no sign that a chunk is missing. */
bool backfill_has_work(const struct backfill *backfill);

/* Returns true if this chunk, which is in use, has no intact copy here,
 * although it has had time to arrive from its writer. The call may move the
 * cursor of `kv`. */
bool backfill_lacks(const struct backfill *backfill, struct kv *kv,
		    uint64_t chunk);

/* Returns true if this chunk's id is unproven: the node has yet to look for the
 * chunk or to fetch it, so its absence is no damage. */
bool backfill_is_unproven(const struct backfill *backfill, uint64_t chunk);

#endif
