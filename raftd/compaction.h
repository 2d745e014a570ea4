/* Decides when the log is due for a checkpoint, and how much of it stays in
 * memory and on the disk. Pure: no I/O, no clock. */
#ifndef RAFTFS_RAFTD_COMPACTION_H
#define RAFTFS_RAFTD_COMPACTION_H

#include "common/config/config.h"
#include "raftd/core/raft.h"
#include "raftd/disk/backlog.h"

struct compaction {
	/* Raw time at which storaged was last asked for a checkpoint; 0 if no
	 * request is open. */
	int64_t wanted_raw_ns;
	/* storaged's newest checkpoint, kept here until this node knows that
	 * its last entry is committed. The index is 0 if no checkpoint
	 * waits. */
	struct raft_snapshot_meta offered;
};

/* Set the limits of the log in memory. */
void compaction_set_limits(const struct config *config,
			   struct raft_config *raft);

/* Returns true if a checkpoint is due: the log is longer than the configuration
 * allows, and part of it is committed. */
bool compaction_is_due(const struct config *config,
		       const struct raft_view *view);

/* Returns true if the caller should ask storaged for a checkpoint now, and
 * false if storaged was asked a moment ago. */
bool compaction_ask(struct compaction *compaction, int64_t now_raw_ns);

/* Returns true if the offered checkpoint is known to be committed. The core may
 * then cut the log up to the entry in *meta. */
bool compaction_take_offer(struct compaction *compaction, uint64_t commit_index,
			   struct raft_snapshot_meta *meta);

/* Returns the limits of the backlog: the old log segments that stay on the disk
 * for lagging members. base_bytes is the size of a whole copy of storaged's
 * state. sent_raw_ns is when a transfer of such a copy last advanced. */
struct backlog_policy compaction_backlog_policy(const struct config *config,
						const struct raft_view *view,
						uint64_t base_bytes,
						int64_t sent_raw_ns,
						int64_t now_raw_ns);

#endif
