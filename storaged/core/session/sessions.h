/* Client sessions: a retried command gets its first result, and a silent
 * session expires by the time in the log.
 *
 * The cluster records the answer to each command under its sequence number. The
 * client has acknowledged the answers below session.floor, and they are
 * deleted. A command with command.prunes raises the floor at once. So most
 * answers are written and deleted within one transaction, and never reach LMDB.
 * Commands of older formats raise the floor in steps of SESSIONS_PRUNE.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_SESSIONS_H
#define RAFTFS_STORAGED_CORE_SESSION_SESSIONS_H

#include "storaged/core/apply.h"
#include "storaged/core/query.h"
#include "storaged/core/session/session_record.h"

#define SESSIONS_PRUNE 32u

/* Call this before a command with a sequence number. Returns OK if the command
 * may run. Otherwise, if *answered is set, the command is a repetition and its
 * first answer is now in the result. If *answered is not set, the returned
 * error is the answer, and nothing is recorded. */
RFS_MUST_USE enum rfs_err
sessions_begin(struct apply *a, struct session *session, bool *answered);

/* Call this after the command has run. Records its answer, and deletes
 * acknowledged answers. */
void sessions_record(struct apply *a, struct session *session);

/* These apply COMMAND_OPEN_SESSION or _OPEN_KEEPER, _RENEW_SESSION,
 * _CLOSE_SESSION and _EXPIRE_SESSIONS. NO_SESSION means that the session is
 * unknown or has ended. BUSY, from sessions_expire(), means that the session's
 * timeout has not passed yet. */
enum rfs_err sessions_open(struct apply *a);
enum rfs_err sessions_renew(struct apply *a);
enum rfs_err sessions_close(struct apply *a);
enum rfs_err sessions_expire(struct apply *a);

/* Applies COMMAND_KEEP_ALIVE, which lists several sessions, each with a log
 * index. If that index is 0, the session is renewed. Otherwise the session
 * acknowledges the removals of files up to that index (orphan_acks.h). */
enum rfs_err sessions_keep_alive(struct apply *a);

/* These apply COMMAND_END_SESSION, COMMAND_END_OVERDUE and the newer variants
 * of the latter. A session ends at once. Its recorded answers and its records
 * of open files (pins) are removed in steps, by this log entry and later ones.
 * Each step has a budget of work. Removing an answer or a pin costs 1, and more
 * if the pin's file is then deleted (orphans.h). */
#define SESSIONS_OVERDUE_MAX 64u
#define SESSIONS_REAP_BUSY   64u
#define SESSIONS_REAP_IDLE   1024u
enum rfs_err sessions_end(struct apply *a);
enum rfs_err sessions_end_overdue(struct apply *a);
void sessions_reap(struct apply *a, uint64_t session, uint32_t budget);

/* Applies COMMAND_FENCE: an administrator ends a session by force, and bans its
 * client's further changes. */
enum rfs_err sessions_fence(struct apply *a);

/* Returns the error for a command whose session has ended, normally NO_SESSION.
 * After that error a client repeats its changes in a new session. So a client
 * that an administrator has banned (fenced) gets NOT_OWNER instead (F47). */
enum rfs_err sessions_refuse(struct apply *a);

#endif
