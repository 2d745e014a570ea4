/* Carries locks and unsent data into the mount's next session (rules F49 and
 * F50, STORAGE.md).
 *
 * The mount gets back each lock that no other client has taken, and the writes
 * that rely on those locks stay valid. With -o commit, a lost lock stops a
 * mount that has unsent changes, because the lock may have guarded any of them.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_NEXT_SESSION_H
#define RAFTFS_CLIENT_MOUNT_OPS_NEXT_SESSION_H

#include "client/mount/delegation/deleg.h"
#include "client/mount/lock/locks.h"

/* Gets the mount's locks back for a new session, before that session is used
 * (session_guard.before_session). Returns NOT_OWNER if the mount has stopped.
 * After any other error, a later session can succeed. */
RFS_MUST_USE enum rfs_err next_session_prepare(struct locks *locks,
					       struct deleg_state *deleg,
					       struct raftfs *fs,
					       struct session_change *change);

#endif
