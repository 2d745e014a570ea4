/* The sessions of the cluster, and roll calls among them. */
#ifndef RAFTFS_CLIENT_CLI_WHO_ROSTER_H
#define RAFTFS_CLIENT_CLI_WHO_ROSTER_H

#include "client/lib/session.h"
#include "proto/holders.pb-c.h"

/* Zero, but for fs, at first. */
struct roster {
	struct raftfs *fs;
	DistributedFs__SessionList *list; /* ascending */
	uint64_t call_index;		  /* of the last roll call */
};

/* Reads the list anew. Its ages count up to the last entry of the log. */
RFS_MUST_USE enum rfs_err roster_read(struct roster *roster);
void roster_fini(struct roster *roster);

/* NULL: there is none. Valid until the next read. */
const DistributedFs__SessionInfo *roster_session(const struct roster *roster,
						 uint64_t session);

/* Asks these sessions for a sign of life and for their notes. It makes an entry
 * also if there are none. */
RFS_MUST_USE enum rfs_err roster_call(struct roster *roster,
				      const uint64_t *sessions, size_t count);

/* It has missed a renewal, or has ended. */
bool roster_is_silent(const DistributedFs__SessionInfo *info);

/* "live", "silent", "expired" or "fenced". */
const char *roster_state(const DistributedFs__SessionInfo *info);

#endif
