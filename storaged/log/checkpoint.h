/* Checkpoints: from time to time a copy of the whole state becomes a durable
 * snapshot, and raftd may remove the log before it.
 *
 *	worker  copy the environment, sync and hash the copy
 *	loop    begin a sync of the packs (they hold all the copy names)
 *	worker  sync them, publish the snapshot
 *	loop    tell raftd; let go of chunks freed before it
 */
#ifndef RAFTFS_STORAGED_LOG_CHECKPOINT_H
#define RAFTFS_STORAGED_LOG_CHECKPOINT_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/runtime.h"
#include "storaged/store/snapshot.h"

struct checkpoint;

struct checkpoint_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct snapshots *snapshots;
	struct throttle *throttle;
	const bool *restoring;
};

struct checkpoint_events {
	/* A copy may begin: commit what is applied, so that the copy has it. */
	void (*commit)(void *ctx);
	/* This checkpoint is on disk. The log and the chunks that only older
	 * states need may go. */
	void (*durable)(void *ctx, const struct snapshot_meta *meta);
};

struct checkpoint *checkpoint_new(const struct checkpoint_deps *deps,
				  const struct checkpoint_events *events,
				  void *ctx);
void checkpoint_free(struct checkpoint *checkpoint);

/* Make one soon; one more after the one that is running. */
void checkpoint_want(struct checkpoint *checkpoint);
/* The same, but the one that is running will do. raftd repeats its request
 * while it waits, and a long checkpoint would be followed by a needless one. */
void checkpoint_want_any(struct checkpoint *checkpoint);
bool checkpoint_is_running(const struct checkpoint *checkpoint);

/* Only sync the packs, so that those which were emptied go. It counts as
 * running meanwhile. Nothing happens if one runs. */
void checkpoint_sync_packs(struct checkpoint *checkpoint);

/* How many of those have succeeded. */
uint64_t checkpoint_pack_syncs(const struct checkpoint *checkpoint);

/* The snapshot that replaced the state counts as one. */
void checkpoint_received(struct checkpoint *checkpoint,
			 const struct snapshot_meta *meta);

/* The newest durable one; index 0: none. */
const struct snapshot_meta *
checkpoint_newest(const struct checkpoint *checkpoint);

/* Raw time of the last one's end; 0: none since we started. */
int64_t checkpoint_last_raw_ns(const struct checkpoint *checkpoint);

#endif
