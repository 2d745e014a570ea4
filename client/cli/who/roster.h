/* The sessions of the cluster, and roll calls among them. */
#ifndef RAFTFS_CLIENT_CLI_WHO_ROSTER_H
#define RAFTFS_CLIENT_CLI_WHO_ROSTER_H

#include "client/lib/session.h"
#include "proto/holders.pb-c.h"

/* The caller sets fs, and zeroes the rest. */
struct roster {
	struct raftfs *fs;
	DistributedFs__SessionList *list; /* sorted by session id */
	uint64_t call_index;		  /* log index of the last roll call */
};

/* Reads the list again. The ages in it are measured up to the last entry of the
 * log. */
RFS_MUST_USE enum rfs_err roster_read(struct roster *roster);
void roster_fini(struct roster *roster);

/* Returns NULL if the session is not listed. The result is valid until the next
 * roster_read(). */
const DistributedFs__SessionInfo *roster_session(const struct roster *roster,
						 uint64_t session);

/* A roll call: asks these sessions for a sign of life, and for their notes
 * about the files that they hold. It commits a log entry even if count is 0. */
RFS_MUST_USE enum rfs_err roster_call(struct roster *roster,
				      const uint64_t *sessions, size_t count);

/* Returns true if the session has missed a renewal, or has ended. */
bool roster_is_silent(const DistributedFs__SessionInfo *info);

/* "live", "silent", "expired" or "fenced". */
const char *roster_state(const DistributedFs__SessionInfo *info);

#endif
