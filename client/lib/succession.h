/* Lets another process continue a client's session: raftfs-mount uses it for
 * its upgrade and after a crash, so that each change still takes effect exactly
 * once (P7 in MOUNT.md).
 *
 * After a crash, the successor first asks what became of the changes that were
 * in flight. Its own first command then acknowledges all commands of the dead
 * process, so none of them can take effect later.
 */
#ifndef RAFTFS_CLIENT_LIB_SUCCESSION_H
#define RAFTFS_CLIENT_LIB_SUCCESSION_H

#include "client/lib/session.h"

/* From now on, records the client's session in *saved, so that another process
 * can continue it. *handed is a second record, for a planned hand-over.
 * Call this before any request. */
void succession_follow(struct raftfs *fs, struct succession *handed,
		       struct saved_session *saved);

/* Records the session's exact state for a planned hand-over to another program.
 * All threads that use `fs` then wait until succession_thaw(). */
void succession_freeze(struct raftfs *fs);
void succession_thaw(struct raftfs *fs);

/* Continues the session of a process that called succession_freeze(). */
void succession_adopt(struct raftfs *fs);

/* Continues the session of a process that died. Returns false if that process
 * kept no record, or if the record is damaged. Its session is then left to
 * expire. */
bool succession_recover(struct raftfs *fs);

/* Asks the cluster what became of a change that the dead process had sent
 * (state IN_FLIGHT). Call it for each saved change before any request is sent.
 * Call succession_outcome() before `saved` is freed. */
void succession_ask(struct raftfs *fs, struct saved_call *saved);

/* Waits for the answers to all succession_ask(). Returns false after
 * limit_ns. */
bool succession_await(struct raftfs *fs, int64_t limit_ns);

/* Returns what became of the saved change. The result is never IN_FLIGHT: if
 * the cluster has not answered yet, it is UNKNOWN. */
enum saved_call_state succession_outcome(struct raftfs *fs,
					 struct saved_call *saved);

#endif
