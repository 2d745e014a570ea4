/* Stamps entries with a time that comes from the leader's raw clock, and never
 * goes back.
 *
 * The leader of term t opens the timeline of epoch t with its first entry. From
 * then on, the time of epoch t is ts_ns + (the leader's raw clock - raw_ns).
 * Followers measure that time; the leader's own error is 0 (CONSENSUS.md I1,
 * I3, I4).
 */
#ifndef RAFTFS_RAFTD_CORE_TIMESTAMP_H
#define RAFTFS_RAFTD_CORE_TIMESTAMP_H

#include "raftd/core/raft.h"

/* Timestamps must strictly rise, so many entries in one instant get timestamps
 * ahead of the leader's clock. While they are this far ahead, the leader
 * refuses commands. */
#define TIMESTAMP_LEAD_MAX_NS INT64_C(100000)

struct timeline {
	/* The leader's term; 0 if this node's clock does not define cluster
	 * time. */
	uint64_t epoch;
	int64_t raw_ns; /* the timeline's first instant, on our raw clock */
	int64_t ts_ns;	/* the timeline's value at that instant */
};

/* Opens the timeline of epoch `term` at raw_ns. It begins at start_ns
 * (present.h), but in any case above `last`, the stamp of the log's last entry
 * (I4). */
struct timeline timestamp_open(uint64_t term, int64_t raw_ns,
			       struct raft_stamp last, int64_t start_ns);

/* Returns the timeline's value at raw_ns, which must not be before the
 * timeline's first instant. */
int64_t timestamp_at(const struct timeline *timeline, int64_t raw_ns);

/* The stamp of the next entry, above `last`. */
struct raft_stamp timestamp_next(const struct timeline *timeline,
				 int64_t raw_ns, struct raft_stamp last);

/* Returns true if the stamp `last` is TIMESTAMP_LEAD_MAX_NS or more ahead of
 * the timeline, so that commands must wait. */
bool timestamp_is_ahead(const struct timeline *timeline, int64_t raw_ns,
			struct raft_stamp last);

#endif
