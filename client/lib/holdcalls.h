/* Requests about holds, as a mount needs them:
 * storaged/core/session/delegations.h has the rules.
 *
 * Errors beside those of every call: HOLD_LOST; NOTSUP, INVALID: the cluster
 * has a node of an earlier version, or the directory cannot be held.
 */
#ifndef RAFTFS_CLIENT_LIB_HOLDCALLS_H
#define RAFTFS_CLIENT_LIB_HOLDCALLS_H

#include "client/lib/raftfs.h"

/* Hold a directory and its files. *hold: 0, or the hold that it joins; then the
 * hold that it belongs to. LOCKED: another client holds some of it. */
RFS_MUST_USE enum rfs_err holdcalls_take(struct raftfs *fs, uint64_t dir,
					 uint64_t *hold,
					 struct raftfs_attr *attr);

/* How long the cluster keeps the session of a hold that was just taken, if it
 * hears nothing. */
int64_t holdcalls_session_ns(struct raftfs *fs);

/* Numbers for so many new inodes, from *first on. */
RFS_MUST_USE enum rfs_err holdcalls_numbers(struct raftfs *fs, uint64_t hold,
					    uint32_t count, uint64_t *first);

/* The next changes under a hold (storaged/core/batch.h). */
struct holdcalls_batch {
	uint64_t hold;
	uint64_t done; /* changes that came before */
	const uint8_t *data;
	size_t bytes;
	bool end; /* the hold ends with it */
};
/* UNKNOWN: send it again as it is. *full: the hold had better end, so that the
 * cluster can refuse what has no room any more. */
RFS_MUST_USE enum rfs_err holdcalls_send(struct raftfs *fs,
					 const struct holdcalls_batch *batch,
					 bool *full);

/* Wait a second at most for a hold of this program that somebody wants. *hold
 * 0: there is none. */
RFS_MUST_USE enum rfs_err holdcalls_await(struct raftfs *fs, uint64_t *hold);

#endif
