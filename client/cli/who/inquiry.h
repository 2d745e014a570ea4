/* Finds out who holds or waits for files. */
#ifndef RAFTFS_CLIENT_CLI_WHO_INQUIRY_H
#define RAFTFS_CLIENT_CLI_WHO_INQUIRY_H

#include "client/cli/who/roster.h"

/* The caller sets roster.fs, ino and flags, and zeroes the rest. */
struct inquiry {
	struct roster roster;
	uint64_t ino; /* the only file to ask about; 0 for all files */
	DistributedFs__HoldingsFlag flags;
	DistributedFs__HoldingList *list;
	uint64_t *called; /* the sessions that got the roll call */
	size_t called_count;
	/* Stamp of the last log entry before the roll call. */
	int64_t before_ts_ns;
};

/* Sends a roll call to the mounts, waits a while for their answers, and reads
 * the lists of sessions and of holdings. */
RFS_MUST_USE enum rfs_err inquiry_run(struct inquiry *inquiry);
void inquiry_fini(struct inquiry *inquiry);

/* After inquiry_run(): returns true if this session has failed to report what
 * it holds now. */
bool inquiry_misses(const struct inquiry *inquiry,
		    const DistributedFs__SessionInfo *info);

/* After inquiry_run(): if the session has failed to report, prints whether its
 * client is slow or may be dead. */
void inquiry_warn_of_miss(const struct inquiry *inquiry,
			  const DistributedFs__SessionInfo *info);

/* Warns that `what` may lack the unsent changes of `hosts`, which is a copy of
 * raftfs_reason() after a snapshot or a view was made. It sends a roll call to
 * the mounts of those hosts, which takes some seconds. If `hosts` is empty, it
 * does nothing. */
void inquiry_warn_of_unsent(struct raftfs *fs, const char *what,
			    const char *hosts);

/* After a refused raftfs_lock(): names a holder in raftfs_reason(). */
void inquiry_name_holder(struct raftfs *fs, uint64_t ino);

#endif
