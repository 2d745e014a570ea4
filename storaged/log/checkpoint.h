/* Makes checkpoints and bases (storaged/store/deltas.h).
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
#include "storaged/store/snapshot.h"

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
	/* Commit what is applied, so that the checkpoint has it. */
	void (*commit)(void *ctx);

	/* This checkpoint is on disk, and the log before it may go. */
	void (*durable)(void *ctx, const struct snapshot_meta *meta,
			bool base_follows);

	/* This base is on disk. It is a checkpoint too. */
	void (*based)(void *ctx, const struct snapshot_meta *base);

	/* Chunks that were freed up to this entry may go. */
	void (*released)(void *ctx, uint64_t index);
};

struct checkpoint *checkpoint_new(const struct checkpoint_deps *deps,
				  const struct checkpoint_events *events,
				  void *ctx);
void checkpoint_free(struct checkpoint *checkpoint);

/* Gives up a base that is being made, and begins nothing more. NULL is fine. */
void checkpoint_stop(struct checkpoint *checkpoint);

/* Gives up that base too, and calls back when no worker uses the state, perhaps
 * at once. Set `restoring` first. */
void checkpoint_when_idle(struct checkpoint *checkpoint,
			  void (*call)(void *ctx), void *ctx);

/* Once a second: begins a base that is due, and repeats what could not begin.
 */
void checkpoint_tick(struct checkpoint *checkpoint, bool disk_full);

/* Make one soon; one more after the one that is running. */
void checkpoint_want(struct checkpoint *checkpoint);
bool checkpoint_is_running(const struct checkpoint *checkpoint);

/* The base, if it is at this index or later. Else NULL, and one is made. After
 * a failure, only another call makes another attempt. */
const struct snapshot_meta *checkpoint_want_base(struct checkpoint *checkpoint,
						 uint64_t index);

/* The same for a reader of file data: no chunk that the base names has been
 * released. Call it at least each second, and hold the chunks at once.
 * BUSY: it is being made. NOT_WHOLE: it cannot begin now. IO, NOSPC: the last
 * attempt has failed. */
RFS_MUST_USE enum rfs_err
checkpoint_base_with_chunks(struct checkpoint *checkpoint, uint64_t index,
			    struct snapshot_meta *base);

/* For a reader that cannot get a base: copy the present state into memory. It
 * needs no room on a disk. `done` gets the environment to close, or NULL, and
 * must hold its chunks at once. BUSY: another copy runs. NOT_WHOLE: the state
 * is older than index, or cannot be committed. NOMEM, IO. */
typedef void checkpoint_copied(void *ctx, struct lmdbkv *env, uint64_t index);
RFS_MUST_USE enum rfs_err
checkpoint_copy_to_memory(struct checkpoint *checkpoint, uint64_t index,
			  checkpoint_copied *done, void *ctx);

/* The base or its changes are damaged: replace them. */
void checkpoint_replace(struct checkpoint *checkpoint);

/* The error of the last checkpoint or base, until one succeeds. */
enum rfs_err checkpoint_fault(const struct checkpoint *checkpoint);

/* A damaged checkpoint is about to be replaced. */
bool checkpoint_is_repairing(const struct checkpoint *checkpoint);

/* Only sync the packs, so that those which were emptied go. It counts as
 * running meanwhile. Nothing happens if one runs. */
void checkpoint_sync_packs(struct checkpoint *checkpoint);

/* How many of those have succeeded. */
uint64_t checkpoint_pack_syncs(const struct checkpoint *checkpoint);

/* The newest durable one; index 0: none. */
const struct snapshot_meta *
checkpoint_newest(const struct checkpoint *checkpoint);

/* Raw time of the last one's end; 0: none since we started. */
int64_t checkpoint_last_raw_ns(const struct checkpoint *checkpoint);

#endif
