/* Decides when the log is due for a checkpoint, and how much of it stays in
 * memory and on the disk. Pure: no I/O, no clock. */
#ifndef RAFTFS_RAFTD_COMPACTION_H
#define RAFTFS_RAFTD_COMPACTION_H

#include "common/config/config.h"
#include "raftd/core/raft.h"
#include "raftd/store/backlog.h"

struct compaction {
	int64_t wanted_raw_ns; /* when storaged was last asked; 0: never */
	/* storaged's newest, beyond what this node knows as committed; index 0:
	 * none */
	struct raft_snapshot_meta offered;
};

/* Set the limits of the log in memory. */
void compaction_set_limits(const struct config *config,
			   struct raft_config *raft);

/* The log is longer than the configuration allows, and part of it is committed.
 */
bool compaction_is_due(const struct config *config,
		       const struct raft_view *view);

/* True: ask storaged now. False: it was asked a moment ago. */
bool compaction_ask(struct compaction *compaction, int64_t now_raw_ns);

/* True: the raft may cut the log to the offered snapshot, now in *meta. */
bool compaction_take_offer(struct compaction *compaction, uint64_t commit_index,
			   struct raft_snapshot_meta *meta);

/* The limits of the backlog on the disk. base_bytes: the size of a base.
 * sent_raw_ns: when a transfer of one last advanced. */
struct backlog_policy compaction_backlog_policy(const struct config *config,
						const struct raft_view *view,
						uint64_t base_bytes,
						int64_t sent_raw_ns,
						int64_t now_raw_ns);

#endif
