/* Measures on the leader how long each entry takes from append to commit. */
#ifndef RAFTFS_RAFTD_COMMITTIME_H
#define RAFTFS_RAFTD_COMMITTIME_H

#include "common/latency.h"
#include "raftd/core/raft.h"

/* The most batches of appended entries that are timed at once. Further entries
 * join the newest batch, and share its start time. */
#define COMMITTIME_APPENDS 256u

/* Starts as zeros. */
struct committime {
	struct latency latency;
	struct committime_append {
		uint64_t next_index; /* the batch's first uncommitted entry */
		uint64_t last_index;
		int64_t raw_ns;
	} ring[COMMITTIME_APPENDS];
	uint32_t head, tail; /* the ring holds head .. tail - 1 */
};

/* Notes the entries that a step appended, and times those that it committed.
 * Call it after each step of the core, with the views before (`was`) and after
 * the step, and the step's raw time. */
void committime_step(struct committime *times, const struct raft_view *was,
		     const struct raft_view *view, int64_t raw_ns);

#endif
