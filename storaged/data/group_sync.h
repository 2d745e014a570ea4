/* Makes chunks that were written without a sync ("staged") durable on a
 * majority of disks (STORAGE.md D19). */
#ifndef RAFTFS_STORAGED_DATA_GROUP_SYNC_H
#define RAFTFS_STORAGED_DATA_GROUP_SYNC_H

#include "storaged/data/staging.h"
#include "storaged/runtime.h"

struct group_sync_deps {
	const struct runtime *rt;
	const struct members *members;
	struct cluster *cluster;
	struct staging *staging;
};

/* Asks all members to sync these chunks. done() gets a bit for each chunk that
 * is durable on a majority, so that a log command may use it. done() is called
 * within STORAGED_PATIENCE_NS, but never from inside this call. `deps` is
 * borrowed, and the result is valid, until done() is called. */
struct group_sync *group_sync_start(const struct group_sync_deps *deps,
				    const struct command_piece *pieces,
				    uint32_t count, staging_synced *done,
				    void *ctx);

/* Stops waiting for the members, and calls done() now. */
void group_sync_end(struct group_sync *sync);

#endif
