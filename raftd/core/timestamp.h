/* The time an entry gets: on the leader's own raw clock, never backwards.
 *
 * A leader of term t opens timeline (epoch) t with its first entry: from that
 * instant on, time of epoch t = ts + (its raw clock - raw). Followers measure
 * it; the leader's own error is 0 (CONSENSUS.md I1, I3, I4).
 */
#ifndef RAFTFS_RAFTD_CORE_TIMESTAMP_H
#define RAFTFS_RAFTD_CORE_TIMESTAMP_H

#include "raftd/core/raft.h"

/* How far a stamp may run ahead of its timeline, when more entries than
 * nanoseconds went by. Beyond it the leader refuses commands for a moment. */
#define TIMESTAMP_LEAD_MAX_NS INT64_C(100000)

struct timeline {
	uint64_t epoch; /* 0: this node carries none */
	int64_t raw_ns; /* its first instant, on this node's raw clock */
	int64_t ts_ns;	/* and on its own */
};

/* Open epoch `term` at start_ns (present.h), and above `last`, the stamp of the
 * log's last entry (I4). */
struct timeline timestamp_open(uint64_t term, int64_t raw_ns,
			       struct raft_stamp last, int64_t start_ns);

/* The epoch's time at a raw instant not before its first. */
int64_t timestamp_at(const struct timeline *timeline, int64_t raw_ns);

/* The stamp of the next entry, above `last`. */
struct raft_stamp timestamp_next(const struct timeline *timeline,
				 int64_t raw_ns, struct raft_stamp last);

/* Has stamping run so far ahead that commands must wait? */
bool timestamp_is_ahead(const struct timeline *timeline, int64_t raw_ns,
			struct raft_stamp last);

#endif
