/* Leases: a session's right to cache some inodes (rules K1 to K6, MOUNT.md). A
 * lease is stored as a shared "hold"; a delegation is an exclusive one.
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
 * A lease has no end time. If a read shows that the lease is not recalled, its
 * holder may count on it for LEASES_TIMEOUT_NS + LEASES_MARGIN_NS from the
 * start of that read. delegations_admit() recalls both kinds of hold.
 *
 * Waiting writers come before new leases (K16). When a lease delays a command,
 * the command's session is recorded as a writer that waits for the inodes. No
 * other session can lease them until a command of the writer has passed, the
 * writer's session ends, or the writer is silent for HOLD_WRITER_SILENCE_NS.
 * Such records are made only for a lease that was requested with
 * command.yields, so log entries of older formats keep their effect.
 *
 * A session can also have one file delegation (Q5, Q6): a set of regular files
 * that no other session changes or reads. Its mount may show their uncommitted
 * data to programs. HOLD_FILE adds a file. A file delegation is recalled,
 * returned and broken like a lease, but ends with its last file and with its
 * session.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LEASES_H
#define RAFTFS_STORAGED_CORE_SESSION_LEASES_H

#include "common/oscillator.h"
#include "storaged/core/session/hold_records.h"

/* The longest cache timeout that a mount gives to its kernel. */
#define LEASES_TIMEOUT_NS INT64_C(1000000000)
/* Extra time for replies that are on their way to the kernel. */
#define LEASES_MARGIN_NS INT64_C(250000000)

/* After this time on a mount's CLOCK_MONOTONIC_RAW, all attributes that its
 * kernel has cached under a lease have expired. The kernel measures its
 * timeouts on a clock that a time daemon may slow down. That uses up to 117 ms
 * of LEASES_MARGIN_NS. */
#define LEASES_LAPSE_NS (LEASES_TIMEOUT_NS + LEASES_MARGIN_NS)

/* How long a node waits before it breaks a recalled lease. This is
 * LEASES_LAPSE_NS, lengthened because the node's clock may run faster than the
 * mount's. */
#define LEASES_BREAK_NS oscillator_most_ns(LEASES_LAPSE_NS)

/* A lease with this many separate ranges of inode numbers accepts no more
 * inodes. */
#define LEASES_ROWS_MAX	     262144u
#define LEASES_FILE_ROWS_MAX 1024u /* the limit for a file delegation */

/* Apply COMMAND_LEASE, _LEASE_RETURN and _LEASE_BREAK (command.h). They add
 * inodes to a session's lease, remove inodes from it, and end the leases whose
 * recall is overdue. */
enum rfs_err leases_take(struct apply *a);
enum rfs_err leases_return(struct apply *a);
enum rfs_err leases_break(struct apply *a);

/* Applies COMMAND_HOLD_FILE: gives the session exclusive use of one file (a
 * file delegation). */
enum rfs_err leases_take_file(struct apply *a);

/* Recalls the inode `wanted` of a lease, or the whole lease if `wanted` is
 * 0. */
void leases_recall(struct apply *a, struct hold *lease, uint64_t wanted);

/* Recalls the leases that other sessions have on these inodes. Returns true if
 * there is such a lease. `yields` may be NULL. *yields is set if one of these
 * leases gives waiting writers priority over new leases (hold.yields). */
bool leases_claim(struct apply *a, const struct hold_run *runs, size_t count,
		  bool *yields);

/* Recalls other sessions' leases on inodes that the command will change.
 * Returns true if the command must wait. If such a lease has hold.yields, the
 * session is also recorded as waiting, which blocks new leases on these inodes.
 */
bool leases_hold_up(struct apply *a, const struct hold_run *runs, size_t count);

/* Call this when the command is admitted. Its session no longer counts as
 * waiting for these inodes. */
void leases_let_pass(struct apply *a, const struct hold_run *runs,
		     size_t count);

/* A mount returns leased inode numbers in aligned blocks of this size. */
#define LEASES_BLOCK	   1024u
#define LEASES_AWAITED_MAX 16u

/* Finds inodes of the lease that other sessions wait for, at most one in each
 * block. Returns their count. The work is bounded, so it may miss some. */
size_t leases_awaited(struct kv *kv, const struct hold *lease,
		      uint64_t inos[LEASES_AWAITED_MAX]);

/* Reads the next range of inode numbers from a reader over command.data. */
struct hold_run leases_read_run(struct reader *r);

/* Finds the session's lease. Returns false if it has none. */
RFS_MUST_USE bool leases_find(struct kv *kv, uint64_t session,
			      struct hold *lease);

/* Finds the session's file delegation. Returns false if it has none, or if ino
 * is not 0 and the delegation lacks that file. */
RFS_MUST_USE bool leases_find_file(struct kv *kv, uint64_t session,
				   uint64_t ino, struct hold *files);

/* Advances *lease to the next lease or file delegation that was recalled at or
 * before this log index and is not returned yet. Returns false at the end. */
RFS_MUST_USE bool leases_next_overdue(struct kv *kv, uint64_t index,
				      struct hold *lease);

/* Returns the log index of the oldest unanswered recall, or 0 if there is
 * none. */
RFS_MUST_USE uint64_t leases_oldest_recall(struct kv *kv);

#endif
