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
};

/* Calls the mounts, waits a while for their answers, and reads both lists. */
RFS_MUST_USE enum rfs_err inquiry_run(struct inquiry *inquiry);
void inquiry_fini(struct inquiry *inquiry);

/* Afterwards: has this session failed to say what it holds now? */
bool inquiry_misses(const struct inquiry *inquiry,
		    const DistributedFs__SessionInfo *info);

/* After a refused raftfs_lock(): names a holder in raftfs_reason(). */
void inquiry_name_holder(struct raftfs *fs, uint64_t ino);

#endif
