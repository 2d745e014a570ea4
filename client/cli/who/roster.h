/* Lists the client sessions of the cluster, and asks sessions to report their
 * state (a roll call). */
#ifndef RAFTFS_CLIENT_CLI_WHO_ROSTER_H
#define RAFTFS_CLIENT_CLI_WHO_ROSTER_H

#include "client/lib/session.h"
#include "proto/holders.pb-c.h"

/* The caller sets fs, and zeroes the rest. */
struct roster {
	struct raftfs *fs;
	DistributedFs__SessionList *list; /* sorted by session id */
	/* The index of the log entry with which roster_call() last asked
	 * sessions to report. */
	uint64_t call_index;
};

/* Fetches the list of sessions into roster->list, replacing the earlier list.
 * The ages in it are measured up to the last entry of the log. */
RFS_MUST_USE enum rfs_err roster_read(struct roster *roster);
void roster_fini(struct roster *roster);

/* Returns NULL if the session is not listed. The result is valid until the next
 * roster_read(). */
const DistributedFs__SessionInfo *roster_session(const struct roster *roster,
						 uint64_t session);

/* Asks these sessions for a sign of life, and to report the files that they
 * have locked or open. It commits a log entry even if count is 0. */
RFS_MUST_USE enum rfs_err roster_call(struct roster *roster,
				      const uint64_t *sessions, size_t count);

/* Returns true if the session's client has missed a periodic renewal, or if the
 * session has ended. */
bool roster_is_silent(const DistributedFs__SessionInfo *info);

/* Returns the session's state for display: "live", "silent", "expired" or
 * "fenced" (banned by an administrator). */
const char *roster_state(const DistributedFs__SessionInfo *info);

#endif
