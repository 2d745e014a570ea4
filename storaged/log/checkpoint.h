/* Makes the state durable, so that raftd may delete old log entries.
 *
 * A "base" is a full snapshot of the state. A "checkpoint" makes the changes
 * since the base durable, and notes up to which log index they reach
 * (storaged/disk/deltas.h). The steps, and the threads that run them:
 *
 *	checkpoint   loop    commit the state
 *	             worker  sync the packs, then the changes; write the note
 *	             loop    tell raftd; let go of chunks that were freed before
 *
 *	base         a checkpoint that also pins the state; then
 *	             worker  copy, scan, sync and publish that state
 *
 * Checkpoints go on while a base is made. A new base is due when the outdated
 * records in the checkpoint have reached the size of the current ones. So the
 * cost of bases per change does not depend on the size of the tree.
 */
#ifndef RAFTFS_STORAGED_LOG_CHECKPOINT_H
#define RAFTFS_STORAGED_LOG_CHECKPOINT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/os/work.h"
#include "storaged/runtime.h"
#include "storaged/disk/snapshot.h"

struct checkpoint;

struct checkpoint_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct snapshots *snapshots;
	const bool *restoring;
};

struct checkpoint_events {
	/* Must commit the state's transaction, so that the checkpoint has all
	 * applied entries. */
	void (*commit)(void *ctx);

	/* Called when the checkpoint that `meta` describes is durable, so the
	 * log before it may be deleted. base_follows says that a full snapshot
	 * of the same state is made next. */
	void (*durable)(void *ctx, const struct snapshot_meta *meta,
			bool base_follows);

	/* Called when a base, a full snapshot of the state, is durable. A base
	 * is also a checkpoint. */
	void (*based)(void *ctx, const struct snapshot_meta *base);

	/* Called when the chunks that log entries up to `index` have freed may
	 * be deleted. */
	void (*released)(void *ctx, uint64_t index);
};

struct checkpoint *checkpoint_new(const struct checkpoint_deps *deps,
				  const struct checkpoint_events *events,
				  void *ctx);
void checkpoint_free(struct checkpoint *checkpoint);

/* Aborts a full snapshot (base) that is being made, and begins no further work.
 * Accepts NULL. */
void checkpoint_stop(struct checkpoint *checkpoint);

/* Aborts a full snapshot (base) that is being made, and runs call() as soon as
 * no worker uses the state, perhaps at once. Set the flag
 * checkpoint_deps.restoring first, so that no new work begins. */
void checkpoint_when_idle(struct checkpoint *checkpoint,
			  void (*call)(void *ctx), void *ctx);

/* Call it once a second. It begins a full snapshot (base) if one is due, and
 * retries work that could not begin. */
void checkpoint_tick(struct checkpoint *checkpoint, bool disk_full);

/* Requests a checkpoint soon. If a checkpoint is running, another follows
 * it. */
void checkpoint_want(struct checkpoint *checkpoint);
bool checkpoint_is_running(const struct checkpoint *checkpoint);

/* Returns the newest full snapshot (base) if its log index is at least `index`.
 * Otherwise returns NULL, and has a new base made. If that fails, only another
 * call starts another attempt. */
const struct snapshot_meta *checkpoint_want_base(struct checkpoint *checkpoint,
						 uint64_t index);

/* Like checkpoint_want_base(), for a caller that will also read file data. All
 * chunks that the returned snapshot uses are still protected from deletion.
 * While the result is BUSY, call again at least once a second. After OK, the
 * caller must at once protect those chunks itself (chunk_gc.h).
 *
 * Errors: BUSY while the snapshot is being made; NOT_WHOLE if it cannot begin
 * now; IO or NOSPC if the last attempt has failed.
 */
RFS_MUST_USE enum rfs_err
checkpoint_base_with_chunks(struct checkpoint *checkpoint, uint64_t index,
			    struct snapshot_meta *base);

/* Copies the present state into memory, for a reader that cannot get a snapshot
 * file. It needs no disk space. done() gets the copy, which it must close, or
 * NULL after a failure. done() must at once protect the copy's chunks from
 * garbage collection.
 *
 * Errors: BUSY if another copy runs; NOT_WHOLE if the state is older than
 * `index`, or cannot be committed; NOMEM; IO.
 */
typedef void checkpoint_copied(void *ctx, struct lmdbkv *env, uint64_t index);
RFS_MUST_USE enum rfs_err
checkpoint_copy_to_memory(struct checkpoint *checkpoint, uint64_t index,
			  checkpoint_copied *done, void *ctx);

/* Requests a new full snapshot, to replace the present snapshot and the files
 * with the changes since then. Call it when one of those files is damaged. */
void checkpoint_replace(struct checkpoint *checkpoint);

/* Returns the error of the last failed checkpoint or snapshot, or OK if one has
 * succeeded since. */
enum rfs_err checkpoint_fault(const struct checkpoint *checkpoint);

/* Returns true if a damaged checkpoint is about to be replaced. */
bool checkpoint_is_repairing(const struct checkpoint *checkpoint);

/* Syncs the pack files without making a checkpoint, so that packs which
 * compaction has emptied can be deleted. Meanwhile checkpoint_is_running() is
 * true. Does nothing if a checkpoint is running. */
void checkpoint_sync_packs(struct checkpoint *checkpoint);

/* Returns how many syncs of checkpoint_sync_packs() have succeeded. */
uint64_t checkpoint_pack_syncs(const struct checkpoint *checkpoint);

/* Returns the newest durable checkpoint. Its index is 0 if there is none. */
const struct snapshot_meta *
checkpoint_newest(const struct checkpoint *checkpoint);

/* Returns the raw time at which the last checkpoint ended, or 0 if none has
 * ended since the start. */
int64_t checkpoint_last_raw_ns(const struct checkpoint *checkpoint);

#endif
