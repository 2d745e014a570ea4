/* Finds out which clients have files locked or open, and which wait for them.
 */
#ifndef RAFTFS_CLIENT_CLI_WHO_INQUIRY_H
#define RAFTFS_CLIENT_CLI_WHO_INQUIRY_H

#include "client/cli/who/roster.h"

/* The caller sets roster.fs, ino and flags, and zeroes the rest. */
struct inquiry {
	struct roster roster;
	uint64_t ino; /* the only file to ask about; 0 for all files */
	DistributedFs__HoldingsFlag flags;
	DistributedFs__HoldingList *list;
	/* The sessions that were asked to report their files (the roll call).
	 */
	uint64_t *called;
	size_t called_count;
	/* The timestamp of the last log entry before the sessions were asked to
	 * report. */
	int64_t before_ts_ns;
};

/* Asks the mounts to report their locked and open files, and waits a while for
 * their answers. Then reads the list of sessions and the list of these files.
 */
RFS_MUST_USE enum rfs_err inquiry_run(struct inquiry *inquiry);
void inquiry_fini(struct inquiry *inquiry);

/* Call after inquiry_run(). Returns true if this session has not reported which
 * files it has locked or open now. */
bool inquiry_misses(const struct inquiry *inquiry,
		    const DistributedFs__SessionInfo *info);

/* After inquiry_run(): if the session has failed to report, prints whether its
 * client is slow or may be dead. */
void inquiry_warn_of_miss(const struct inquiry *inquiry,
			  const DistributedFs__SessionInfo *info);

/* Warns that the snapshot or backup `what` may lack some changes, because the
 * mounts on `hosts` have not sent them yet. The caller gets `hosts` by copying
 * raftfs_reason() right after it has made the snapshot, or opened the view for
 * the backup. The function asks those mounts to report their state, which takes
 * some seconds. If `hosts` is empty, it does nothing. */
void inquiry_warn_of_unsent(struct raftfs *fs, const char *what,
			    const char *hosts);

/* Call after raftfs_lock() was refused. Finds out who has the lock on `ino`,
 * and puts that into raftfs_reason(). */
void inquiry_name_holder(struct raftfs *fs, uint64_t ino);

#endif
