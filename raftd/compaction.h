/* Decides when the log is due for a snapshot, and when the raft may cut the log
 * to one. Pure: no I/O, no clock. */
#ifndef RAFTFS_RAFTD_COMPACTION_H
#define RAFTFS_RAFTD_COMPACTION_H

#include "common/os/config.h"
#include "raftd/core/raft.h"

struct compaction {
	uint64_t snapshot_bytes; /* of storaged's newest; 0: not known */
	uint64_t snapshot_index; /* the log stands on this snapshot */
	uint64_t log_bytes;	 /* committed since then */
	uint64_t counted_index;	 /* log_bytes counts entries up to here */
	int64_t wanted_raw_ns;	 /* when storaged was last asked; 0: never */
	/* storaged's newest, beyond what this node knows as committed; index 0:
	 * none */
	struct raft_snapshot_meta offered;
};

/* Count the entries committed since the last call. True: more than the
 * configuration allows, or than storaged was asked for half a minute ago. */
bool compaction_is_due(struct compaction *compaction,
		       const struct config *config, const struct raft *raft,
		       uint64_t commit_index, int64_t now_raw_ns);

/* The most entries that the log in memory must hold. */
uint64_t compaction_entries_max(const struct config *config);

/* The index at which that log is full, if entries keep their average size. */
uint64_t compaction_full_index(const struct compaction *compaction,
			       const struct config *config);

/* True: the raft may cut the log to the offered snapshot, now in *meta. */
bool compaction_take_offer(struct compaction *compaction, uint64_t commit_index,
			   struct raft_snapshot_meta *meta);

/* A snapshot from a peer replaced the log up to index. */
void compaction_installed(struct compaction *compaction, uint64_t index);

#endif
