/* Computes the cluster time, which users see, of Raft log entries. An entry
 * itself carries only a stamp: its time on an internal scale.
 *
 * With each page of the log, raftd sends a few time points: entries whose
 * cluster time it knows (raftd/timepoints.h). The entries after such a point
 * are replayed by the rules of the state machine. So each entry gets exactly
 * the time that it gave to files.
 */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_LOG_TIME_H
#define RAFTFS_CLIENT_CLI_ADMIN_LOG_TIME_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/meta.h"

/* The state of a replay of the log. A zeroed struct is the state before the
 * cluster's first entry. */
struct log_time {
	struct meta meta; /* the state after the last replayed entry */
};

/* Replays one entry, and sets *time_ns to its cluster time. Call it for the
 * entries of a page in order. Returns false if *time_ns is only a guess. */
bool log_time_next(struct log_time *time, const DistributedFs__RaftLog *page,
		   const DistributedFs__RaftLogEntry *entry, int64_t *time_ns);

/* Computes the cluster time of one log entry, without replaying the entries
 * before it. `page` is a part of the log from raftd. It also has the cluster
 * times of a few entries, and the result is derived from those. Returns false
 * if *time_ns is only a guess. */
bool log_time_of(const DistributedFs__RaftLog *page, uint64_t index,
		 int64_t stamp_ns, int64_t *time_ns);

/* Skips the part of the log that is older than since_ns. With each `page` of
 * the log, raftd sends the cluster times of a few entries. The replay continues
 * from the newest of these entries that is before since_ns. Returns the log
 * index from which to continue reading. */
uint64_t log_time_skip(struct log_time *time,
		       const DistributedFs__RaftLog *page, int64_t since_ns);

#endif
