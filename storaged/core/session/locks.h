/* Locks of files between nodes: flock(2) and fcntl(2) for the whole cluster.
 *
 * All locks of a file are one record: a table (common/locktable.h) in which
 * each lock names its session. A session can borrow the whole table
 * (COMMAND_LOCK_BORROW) and decide alone. With this lock delegation, a file
 * that only one mount uses costs no log entry for each lock. The first lock
 * command of another session recalls the table. That command gets BUSY until
 * the borrower has returned the table, or the borrower's session ends.
 *
 * Several sessions, the sharers, can instead have the right to grant shared
 * locks (COMMAND_LOCK_SHARE). The table then has only granted shared locks of
 * other sessions. A request or test for an exclusive lock recalls all sharers,
 * and gets BUSY until each has listed its locks or has ended (F53).
 *
 * A client that got no answer to a command does not know which locks it has. It
 * then sends the list of its locks (COMMAND_LOCK_RESET), and its other locks on
 * that file are released.
 *
 * A session that ends gives up its locks, a few files with each entry. A mount
 * whose session has expired can get back those that nobody took: lock_claims.h.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LOCKS_H
#define RAFTFS_STORAGED_CORE_SESSION_LOCKS_H

#include "common/locktable.h"
#include "storaged/core/apply.h"

/* A waiting lock request is identified by a ticket. The ticket is the log index
 * of the request's entry, shifted left by this many bits. For a COMMAND_LOCK,
 * the low bits are 0. A mount that returns a lock delegation sends many locks
 * in one entry; the low bits then number those locks, from 1. */
#define LOCKS_TICKET_BITS 12u

#define LOCKS_SHARERS_MAX 256u

/* These apply the lock commands (command.h), in this order: change one lock;
 * delegate a file's locks to a session, or only its shared locks; take them
 * back; replace a session's locks with a list; restore the locks of an expired
 * session. */
enum rfs_err locks_change(struct apply *a);
enum rfs_err locks_borrow(struct apply *a);
enum rfs_err locks_share(struct apply *a);
enum rfs_err locks_return(struct apply *a);
enum rfs_err locks_reset(struct apply *a);
enum rfs_err locks_reclaim(struct apply *a);

/* Marks the session as ended. locks_reap() releases its locks later. */
void locks_end_session(struct apply *a, uint64_t session);

/* Give up locks of ended sessions in at most `limit` files. */
void locks_reap(struct apply *a, uint32_t limit);

/* Returns true if locks_reap() has work to do. */
bool locks_need_reaping(struct kv *kv);

/* Removes all lock records of an inode that is deleted, and that nobody has
 * open. */
void locks_erase(struct apply *a, uint64_t ino);

/* The lock state of one file. */
struct locks_record {
	/* The session that manages the file's locks by itself (a lock
	 * delegation), or 0. */
	uint64_t borrower;
	/* The sessions that grant shared locks by themselves. There are none
	 * while there is a borrower. */
	uint64_t sharers[LOCKS_SHARERS_MAX];
	uint32_t sharer_count;
	/* True if the borrower or the sharers were asked to return their lock
	 * delegations. */
	bool recalled;
	struct locktable table; /* empty while there is a borrower */
};

/* Loads the file's record, which is empty if the file has no locks. The caller
 * frees record->table, also after an error. */
RFS_MUST_USE enum rfs_err locks_load(struct kv *kv, uint64_t ino,
				     struct locks_record *record);

/* Returns true if a session may have granted a lock by itself that conflicts
 * with `wanted`. */
RFS_MUST_USE bool locks_may_hide(const struct locks_record *record,
				 const struct lock *wanted);

/* Returns true if the inode has locks, or its lock delegation is out. */
RFS_MUST_USE bool locks_exist(struct kv *kv, uint64_t ino);

/* Returns true if the inode is a directory. The attributes of a directory say
 * whether it has locks, so a change of its locks concerns caches (M16). */
RFS_MUST_USE bool locks_are_shown(struct kv *kv, uint64_t ino);

/* Returns true if the session holds or waits for a lock of this file, or has
 * its lock delegation. */
RFS_MUST_USE bool locks_concern(struct kv *kv, uint64_t session, uint64_t ino);

/* Returns the first file whose lock delegation this session must return, or 0
 * if there is none. */
uint64_t locks_recalled(struct kv *kv, uint64_t session);

#endif
