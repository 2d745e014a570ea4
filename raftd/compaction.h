/* Decides when the log is due for a snapshot, and when the raft may cut the log
 * to one. Pure: no I/O, no clock.
 *
 * A snapshot copies and verifies the whole state. So a large one is due only
 * when the log has reached a fixed share of its size. The cost for each entry
 * then does not depend on the size of the state. The log is in memory, which
 * limits that share.
 */
#ifndef RAFTFS_RAFTD_COMPACTION_H
#define RAFTFS_RAFTD_COMPACTION_H

#include "common/config/config.h"
#include "raftd/core/raft.h"

struct compaction {
	uint64_t memory_bytes;	 /* of the node; 0: the log does not grow */
	uint64_t share_bytes;	 /* due at so much log; 0: as configured */
	uint64_t snapshot_bytes; /* of storaged's newest; 0: not known */
	uint64_t snapshot_index; /* the log stands on this snapshot */
	uint64_t log_bytes;	 /* committed since then */
	uint64_t counted_index;	 /* log_bytes counts entries up to here */
	int64_t wanted_raw_ns;	 /* when storaged was last asked; 0: never */
	/* storaged's newest, beyond what this node knows as committed; index 0:
	 * none */
	struct raft_snapshot_meta offered;
};

/* Fit share_bytes to the newest snapshot, and make room for such a log with
 * raft_grow_log(). Without that room the share stays as it was. */
void compaction_make_room(struct compaction *compaction,
			  const struct config *config, struct raft *raft);

/* Count the entries committed since the last call. True: more than the
 * configuration allows, or than storaged was asked for half a minute ago. */
bool compaction_is_due(struct compaction *compaction,
		       const struct config *config, const struct raft *raft,
		       uint64_t commit_index, int64_t now_raw_ns);

/* The limits of the log in memory, for that share_bytes. */
uint64_t compaction_entries_max(const struct config *config,
				uint64_t share_bytes);
uint64_t compaction_bytes_max(const struct config *config,
			      uint64_t share_bytes);

/* The index at which that log is full, if entries keep their average size. */
uint64_t compaction_full_index(const struct compaction *compaction,
			       const struct config *config);

/* True: the raft may cut the log to the offered snapshot, now in *meta. */
bool compaction_take_offer(struct compaction *compaction, uint64_t commit_index,
			   struct raft_snapshot_meta *meta);

/* A snapshot from a peer replaced the log up to index. bytes: its size. */
void compaction_installed(struct compaction *compaction, uint64_t index,
			  uint64_t bytes);

#endif
