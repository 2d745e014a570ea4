/* Leases: the shared kind of hold (rules K1 to K6, MOUNT.md).
 *
 * A session has at most one lease, a set of inode numbers. No other session
 * changes these inodes, but all may read them. So the holder's kernel may keep
 * their attributes.
 *
 *	none -> held      LEASE
 *	held -> recalled  another session's command or HOLD; the session's end
 *	recalled -> held  LEASE_RETURN of the inode that is wanted
 *	any -> none       LEASE_RETURN with HOLD_END
 *	recalled -> none  LEASE_BREAK, LEASES_BREAK_NS after the recall
 *
 * A lease has no end time. A holder that has read it without a recall may count
 * on it for LEASES_TIMEOUT_NS + LEASES_MARGIN_NS from the start of that read.
 * delegations_admit() recalls both kinds of hold.
 *
 * Waiting writers come before new leases (K16). A command that a lease holds up
 * records its session as a writer that waits for the inodes. No other session
 * gets them until a command of the writer has passed, its session ends, or it
 * is silent for HOLD_WRITER_SILENCE_NS. Only a lease that has had a LEASE with
 * command.yields causes such records, so older entries apply as before.
 *
 * A session can also have one file delegation (Q5, Q6): a set of regular files
 * that no other session changes or reads. Its mount may show their uncommitted
 * data to programs. HOLD_FILE adds a file. It is recalled, returned and broken
 * like a lease, but ends with its last file and with its session.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LEASES_H
#define RAFTFS_STORAGED_CORE_SESSION_LEASES_H

#include "common/oscillator.h"
#include "storaged/core/session/hold_records.h"

#define LEASES_TIMEOUT_NS INT64_C(1000000000) /* the longest that is lent */
#define LEASES_MARGIN_NS  INT64_C(250000000)  /* for replies under way */

/* After this time on a mount's raw clock, its kernel has nothing that was lent.
 * The kernel's timeouts are slewed, which takes up to 117 ms of the margin. */
#define LEASES_LAPSE_NS (LEASES_TIMEOUT_NS + LEASES_MARGIN_NS)

/* The same on the raw clock of a node. */
#define LEASES_BREAK_NS oscillator_most_ns(LEASES_LAPSE_NS)

/* A lease with so many rows does not grow. */
#define LEASES_ROWS_MAX	     262144u
#define LEASES_FILE_ROWS_MAX 1024u /* a file delegation */

/* COMMAND_LEASE, _LEASE_RETURN, _LEASE_BREAK: see command.h. */
enum rfs_err leases_take(struct apply *a);
enum rfs_err leases_return(struct apply *a);
enum rfs_err leases_break(struct apply *a);

/* COMMAND_HOLD_FILE. */
enum rfs_err leases_take_file(struct apply *a);

/* Ask for one inode of a lease, or with 0 for all. */
void leases_recall(struct apply *a, struct hold *lease, uint64_t wanted);

/* Recall the leases that other sessions have of these inodes. True: there is
 * one. *yields, unless it is NULL, is set if one of them yields to writers. */
bool leases_claim(struct apply *a, const struct hold_run *runs, size_t count,
		  bool *yields);

/* The same before the command changes these inodes. True: it must wait, and is
 * recorded as waiting. */
bool leases_hold_up(struct apply *a, const struct hold_run *runs, size_t count);

/* The command is admitted: its session waits for these inodes no more. */
void leases_let_pass(struct apply *a, const struct hold_run *runs,
		     size_t count);

#define LEASES_BLOCK	   1024u /* inode numbers that a mount returns together */
#define LEASES_AWAITED_MAX 16u

/* Finds inodes of the lease that other sessions wait for, at most one in each
 * block. Returns their count. The work is bounded, so it may miss some. */
size_t leases_awaited(struct kv *kv, const struct hold *lease,
		      uint64_t inos[LEASES_AWAITED_MAX]);

/* The next run of command.data. */
struct hold_run leases_read_run(struct reader *r);

/* False: the session has no lease. */
RFS_MUST_USE bool leases_find(struct kv *kv, uint64_t session,
			      struct hold *lease);

/* False: the session has no file delegation, or none with this file. ino 0:
 * any.
 */
RFS_MUST_USE bool leases_find_file(struct kv *kv, uint64_t session,
				   uint64_t ino, struct hold *files);

/* The next lease after *lease with an unanswered recall up to this index. */
RFS_MUST_USE bool leases_next_overdue(struct kv *kv, uint64_t index,
				      struct hold *lease);

/* The log index of the oldest recall that is not answered; 0: none. */
RFS_MUST_USE uint64_t leases_oldest_recall(struct kv *kv);

#endif
