/* Locks of files between nodes: flock(2) and fcntl(2) for the whole cluster.
 *
 * All locks of a file are one record: a table of common/locktable.h, owners
 * named by session. So that a file which only one mount uses costs no log entry
 * for each lock, a session can borrow the whole table (COMMAND_LOCK_BORROW) and
 * decide alone. The first lock command of another session asks it back: it is
 * answered BUSY until the borrower has returned the table, or its session ends.
 *
 * A client that got no answer to a command does not know what it has. It then
 * states its locks anew (COMMAND_LOCK_RESET), and the rest of its own go.
 *
 * A session that ends gives up its locks, a few files with each entry. A mount
 * whose session has expired can get back those that nobody took: lock_claims.h.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LOCKS_H
#define RAFTFS_STORAGED_CORE_SESSION_LOCKS_H

#include "common/locktable.h"
#include "storaged/core/apply.h"

/* The ticket of a request that waits: of a COMMAND_LOCK at an index, and of the
 * n-th lock, from 1, of a table that was returned there. */
#define LOCKS_TICKET_BITS 12u

/* COMMAND_LOCK, _BORROW, _RETURN, _RESET, _RECLAIM: see command.h. */
enum rfs_err locks_change(struct apply *a);
enum rfs_err locks_borrow(struct apply *a);
enum rfs_err locks_return(struct apply *a);
enum rfs_err locks_reset(struct apply *a);
enum rfs_err locks_reclaim(struct apply *a);

/* The session is over; its locks follow by locks_reap(). */
void locks_end_session(struct apply *a, uint64_t session);

/* Give up locks of ended sessions in at most `limit` files. */
void locks_reap(struct apply *a, uint32_t limit);

/* Has locks_reap() work to do? */
bool locks_need_reaping(struct kv *kv);

/* The inode is gone, and nobody can have it open. */
void locks_erase(struct apply *a, uint64_t ino);

/* The record of a file. */
struct locks_record {
	uint64_t borrower;	/* session; 0: nobody */
	bool recalled;		/* somebody else wants it */
	struct locktable table; /* empty while it is lent */
};

/* No record: an empty one. The caller frees record->table in any case. */
RFS_MUST_USE enum rfs_err locks_load(struct kv *kv, uint64_t ino,
				     struct locks_record *record);

/* Does the session have, want or borrow locks of this file? */
RFS_MUST_USE bool locks_concern(struct kv *kv, uint64_t session, uint64_t ino);

/* The first file whose table this session is to return; 0: none. */
uint64_t locks_recalled(struct kv *kv, uint64_t session);

#endif
