/* Leases: the shared kind of hold (rules K1 to K6, LEASES.md).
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
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LEASES_H
#define RAFTFS_STORAGED_CORE_SESSION_LEASES_H

#include "storaged/core/session/hold_records.h"

#define LEASES_TIMEOUT_NS INT64_C(1000000000) /* the longest that is lent */
#define LEASES_MARGIN_NS  INT64_C(250000000)  /* for replies under way */

/* By the raw clock of a node. The rates of two clocks differ by at most 2 %. */
#define LEASES_BREAK_NS ((LEASES_TIMEOUT_NS + LEASES_MARGIN_NS) / 100 * 102)

/* A lease with so many rows does not grow. */
#define LEASES_ROWS_MAX 262144u

/* COMMAND_LEASE, _LEASE_RETURN, _LEASE_BREAK: see command.h. */
enum rfs_err leases_take(struct apply *a);
enum rfs_err leases_return(struct apply *a);
enum rfs_err leases_break(struct apply *a);

/* Ask for one inode of a lease, or with 0 for all. */
void leases_recall(struct apply *a, struct hold *lease, uint64_t wanted);

/* The next run of command.data. */
struct hold_run leases_read_run(struct reader *r);

/* False: the session has no lease. */
RFS_MUST_USE bool leases_find(struct kv *kv, uint64_t session,
			      struct hold *lease);

/* The next lease after *lease with an unanswered recall up to this index. */
RFS_MUST_USE bool leases_next_overdue(struct kv *kv, uint64_t index,
				      struct hold *lease);

/* The log index of the oldest recall that is not answered; 0: none. */
RFS_MUST_USE uint64_t leases_oldest_recall(struct kv *kv);

#endif
