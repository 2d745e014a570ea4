/* Finds out who holds or waits for files. */
#ifndef RAFTFS_CLIENT_CLI_WHO_INQUIRY_H
#define RAFTFS_CLIENT_CLI_WHO_INQUIRY_H

#include "client/cli/who/roster.h"

/* Zero, but for roster.fs, ino and flags, at first. */
struct inquiry {
	struct roster roster;
	uint64_t ino; /* only this file; 0: all */
	DistributedFs__HoldingsFlag flags;
	DistributedFs__HoldingList *list;
	uint64_t *called; /* sessions */
	size_t called_count;
	int64_t before_ts_ns; /* of the last entry before the call */
};

/* Calls the mounts, waits a while for their answers, and reads both lists. */
RFS_MUST_USE enum rfs_err inquiry_run(struct inquiry *inquiry);
void inquiry_fini(struct inquiry *inquiry);

/* Afterwards: has this session failed to say what it holds now? */
bool inquiry_misses(const struct inquiry *inquiry,
		    const DistributedFs__SessionInfo *info);

/* Afterwards: if it has, says whether its client is slow or may be dead. */
void inquiry_warn_of_miss(const struct inquiry *inquiry,
			  const DistributedFs__SessionInfo *info);

/* Warns that `what` may lack the changes of these hosts, a copy of
 * raftfs_reason() after a snapshot or a view. It calls them, which takes some
 * seconds. Without hosts it does nothing. */
void inquiry_warn_of_unsent(struct raftfs *fs, const char *what,
			    const char *hosts);

/* After a refused raftfs_lock(): names a holder in raftfs_reason(). */
void inquiry_name_holder(struct raftfs *fs, uint64_t ino);

#endif
