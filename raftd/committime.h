/* Measures on the leader how long each entry takes from append to commit. */
#ifndef RAFTFS_RAFTD_COMMITTIME_H
#define RAFTFS_RAFTD_COMMITTIME_H

#include "common/latency.h"
#include "raftd/core/raft.h"

/* Appends that wait for their commit. Further ones get the time of the last. */
#define COMMITTIME_APPENDS 256u

/* Starts as zeros. */
struct committime {
	struct latency latency;
	struct committime_append {
		uint64_t next_index; /* the first that is not committed */
		uint64_t last_index;
		int64_t raw_ns;
	} ring[COMMITTIME_APPENDS];
	uint32_t head, tail; /* the ring holds head .. tail - 1 */
};

/* A step of the raft at raw_ns has changed its view from `was` to `view`. */
void committime_step(struct committime *times, const struct raft_view *was,
		     const struct raft_view *view, int64_t raw_ns);

#endif
