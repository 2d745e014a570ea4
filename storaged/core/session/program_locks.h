/* Program locks: no session writes an executable file that another session
 * runs, and none runs a file that another writes (rule F54, STORAGE.md).
 *
 * A session has at most one such lock on a file, for running or for writing.
 * Locks for the same use do not conflict. They are apart from the locks of
 * locks.h, and no command is refused because of them; mounts take them when
 * programs open a file.
 *
 * A mount keeps its lock after the use, so that the next use costs nothing. So
 * a lock in the way proves nothing. The cluster asks the holder, which either
 * releases the lock or takes it again to confirm it. If the holder is silent,
 * the session that wants the lock may break it.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_PROGRAM_LOCKS_H
#define RAFTFS_STORAGED_CORE_SESSION_PROGRAM_LOCKS_H

#include "storaged/core/apply.h"

/* These apply COMMAND_LOCK_PROGRAM and COMMAND_UNLOCK_PROGRAMS. */
enum rfs_err program_locks_take(struct apply *a);
enum rfs_err program_locks_release(struct apply *a);

/* Returns another session whose lock on the file conflicts with `use`, which is
 * COMMAND_PROGRAM_RUNS or COMMAND_PROGRAM_WRITES. Returns 0 if there is none.
 */
uint64_t program_locks_rival(struct kv *kv, uint64_t ino, uint64_t session,
			     uint32_t use);

/* Returns the first file whose lock this session must release or confirm, or 0
 * if there is none. */
uint64_t program_locks_wanted(struct kv *kv, uint64_t session);

RFS_MUST_USE bool program_locks_any(struct kv *kv, uint64_t session);

/* Removes one lock of a session that has ended. Returns false if it has none.
 */
bool program_locks_reap(struct apply *a, uint64_t session);

/* Removes all locks of an inode that is deleted. */
void program_locks_erase(struct apply *a, uint64_t ino);

#endif
