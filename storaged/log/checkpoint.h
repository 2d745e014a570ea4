/* Makes checkpoints and bases (storaged/disk/deltas.h).
 *
 *	checkpoint   loop    commit the state
 *	             worker  sync the packs, then the changes; write the note
 *	             loop    tell raftd; let go of chunks that were freed before
 *
 *	base         a checkpoint that also pins the state; then
 *	             worker  copy, scan, sync and publish that state
 *
 * Checkpoints go on while a base is made. A base is due when the dead records
 * have reached the size of the live ones, so its cost for each change does not
 * depend on the size of the tree.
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

	/* Called when this checkpoint is on disk. The log before it may be
	 * deleted. */
	void (*durable)(void *ctx, const struct snapshot_meta *meta,
			bool base_follows);

	/* Called when this base is on disk. A base is also a checkpoint. */
	void (*based)(void *ctx, const struct snapshot_meta *base);

	/* Called when the chunks that were freed up to this entry may be
	 * deleted. */
	void (*released)(void *ctx, uint64_t index);
};

struct checkpoint *checkpoint_new(const struct checkpoint_deps *deps,
				  const struct checkpoint_events *events,
				  void *ctx);
void checkpoint_free(struct checkpoint *checkpoint);

/* Gives up a base that is being made, and begins nothing more. Accepts NULL. */
void checkpoint_stop(struct checkpoint *checkpoint);

/* Gives up a base that is being made, and runs call() when no worker uses the
 * state, perhaps at once. Set `restoring` first. */
void checkpoint_when_idle(struct checkpoint *checkpoint,
			  void (*call)(void *ctx), void *ctx);

/* Call it once a second. It begins a base that is due, and retries work that
 * could not begin. */
void checkpoint_tick(struct checkpoint *checkpoint, bool disk_full);

/* Requests a checkpoint soon. If a checkpoint is running, another follows
 * it. */
void checkpoint_want(struct checkpoint *checkpoint);
bool checkpoint_is_running(const struct checkpoint *checkpoint);

/* Returns the base if it is at `index` or later. Otherwise returns NULL, and
 * has a new base made. After a failure, the next attempt needs another call. */
const struct snapshot_meta *checkpoint_want_base(struct checkpoint *checkpoint,
						 uint64_t index);

/* Like checkpoint_want_base(), for a reader of file data: no chunk that the
 * base names has been released for deletion. Call it at least once a second,
 * and hold the chunks at once after OK. Errors: BUSY while the base is being
 * made; NOT_WHOLE if it cannot begin now; IO or NOSPC if the last attempt has
 * failed. */
RFS_MUST_USE enum rfs_err
checkpoint_base_with_chunks(struct checkpoint *checkpoint, uint64_t index,
			    struct snapshot_meta *base);

/* For a reader that cannot get a base: copy the present state into memory. It
 * needs no room on a disk. `done` gets the environment to close, or NULL, and
 * must hold its chunks at once. Errors: BUSY if another copy runs; NOT_WHOLE if
 * the state is older than `index`, or cannot be committed; NOMEM; IO. */
typedef void checkpoint_copied(void *ctx, struct lmdbkv *env, uint64_t index);
RFS_MUST_USE enum rfs_err
checkpoint_copy_to_memory(struct checkpoint *checkpoint, uint64_t index,
			  checkpoint_copied *done, void *ctx);

/* Replaces the base and its changes. Call it when one of them is damaged. */
void checkpoint_replace(struct checkpoint *checkpoint);

/* The error of the last checkpoint or base, until one succeeds. */
enum rfs_err checkpoint_fault(const struct checkpoint *checkpoint);

/* Returns true if a damaged checkpoint is about to be replaced. */
bool checkpoint_is_repairing(const struct checkpoint *checkpoint);

/* Only syncs the packs, so that emptied packs can be deleted. Meanwhile
 * checkpoint_is_running() is true. Does nothing if a checkpoint is running. */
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
