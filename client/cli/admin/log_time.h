/* The cluster time of log entries, which carry only stamps.
 *
 * raftd gives a few points with each page of the log (raftd/timepoints.h). From
 * a point on, the entries are followed by the rules of the state machine, so
 * each gets exactly the time that it gave to files.
 */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_LOG_TIME_H
#define RAFTFS_CLIENT_CLI_ADMIN_LOG_TIME_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/meta.h"

/* All zero: before the first entry of the cluster. */
struct log_time {
	struct meta meta; /* as of the last entry that was followed */
};

/* Call for the entries of a page in order. False: *time_ns is a guess. */
bool log_time_next(struct log_time *time, const DistributedFs__RaftLog *page,
		   const DistributedFs__RaftLogEntry *entry, int64_t *time_ns);

/* The same for any entry, from the points alone. */
bool log_time_of(const DistributedFs__RaftLog *page, uint64_t index,
		 int64_t stamp_ns, int64_t *time_ns);

/* The index from which to read: after the newest point before since_ns. */
uint64_t log_time_skip(struct log_time *time,
		       const DistributedFs__RaftLog *page, int64_t since_ns);

#endif
