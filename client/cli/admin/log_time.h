/* Computes the cluster time of log entries, which carry only stamps.
 *
 * With each page of the log, raftd sends a few time points: entries whose
 * cluster time it knows (raftd/timepoints.h). The entries after a point are
 * replayed by the rules of the state machine, so each gets exactly the time
 * that it gave to files.
 */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_LOG_TIME_H
#define RAFTFS_CLIENT_CLI_ADMIN_LOG_TIME_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/meta.h"

/* A zeroed struct stands before the first entry of the cluster. */
struct log_time {
	struct meta meta; /* the state after the last replayed entry */
};

/* Call for the entries of a page in order. Returns false if *time_ns is only a
 * guess. */
bool log_time_next(struct log_time *time, const DistributedFs__RaftLog *page,
		   const DistributedFs__RaftLogEntry *entry, int64_t *time_ns);

/* Like log_time_next(), but for any entry, and from the page's time points
 * alone. */
bool log_time_of(const DistributedFs__RaftLog *page, uint64_t index,
		 int64_t stamp_ns, int64_t *time_ns);

/* Moves *time to the newest time point before since_ns. Returns the log index
 * from which to read on. */
uint64_t log_time_skip(struct log_time *time,
		       const DistributedFs__RaftLog *page, int64_t since_ns);

#endif
