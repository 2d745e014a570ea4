/* Client sessions: a retried command gets its first result, and a silent
 * session expires by the time in the log.
 *
 * A session record keeps its floor: answers to lower seqs were acknowledged
 * and are gone.  A command that prunes moves the floor at once, so most answers
 * come and go within one transaction and never reach LMDB.  Commands of older
 * formats move it in steps of SESSIONS_PRUNE.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_SESSIONS_H
#define RAFTFS_STORAGED_CORE_SESSION_SESSIONS_H

#include "storaged/core/apply.h"
#include "storaged/core/query.h"
#include "storaged/core/session/sessions_store.h"

#define SESSIONS_PRUNE 32u

/* Before a command with a seq: may it run?  OK: it may. Else *answered says
 * whether the first answer was put into the result; if not, the error is the
 * answer, and nothing is recorded. */
RFS_MUST_USE enum rfs_err
sessions_begin(struct apply *a, struct session *session, bool *answered);

/* After it ran: record the answer, forget acknowledged ones. */
void sessions_record(struct apply *a, struct session *session);

/* COMMAND_OPEN_SESSION and _KEEPER, _RENEW_, _CLOSE_, COMMAND_EXPIRE_SESSIONS.
 * NO_SESSION: unknown or ended. BUSY: the lease still runs. */
enum rfs_err sessions_open(struct apply *a);
enum rfs_err sessions_renew(struct apply *a);
enum rfs_err sessions_close(struct apply *a);
enum rfs_err sessions_expire(struct apply *a);

/* COMMAND_KEEP_ALIVE. */
enum rfs_err sessions_keep_alive(struct apply *a);

/* COMMAND_END_SESSION, _END_OVERDUE and its later forms. A session is over at
 * once. What it held open and its answers go with this entry or with later
 * ones, a part at a time: a file that stays, or an answer, counts 1, others
 * more (orphans.h). */
#define SESSIONS_OVERDUE_MAX 64u
#define SESSIONS_REAP_BUSY   64u
#define SESSIONS_REAP_IDLE   1024u
enum rfs_err sessions_end(struct apply *a);
enum rfs_err sessions_end_overdue(struct apply *a);
void sessions_reap(struct apply *a, uint64_t session, uint32_t budget);

/* COMMAND_FENCE. */
enum rfs_err sessions_fence(struct apply *a);

/* The answer to a command whose session has ended. After NO_SESSION a client
 * repeats its changes in a new session, so a fenced one gets NOT_OWNER (F47).
 */
enum rfs_err sessions_refuse(struct apply *a);

#endif
