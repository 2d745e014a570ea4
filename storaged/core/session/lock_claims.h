/* Lets a mount get its file locks back after its session has expired, if no
 * other client has taken them (rule F49, STORAGE.md). The cluster keeps a
 * "claim" for this, one for each file.
 *
 * The locks themselves end with the session, so they delay nobody. The claim
 * lists all locks that the file has had since. The mount's next session, the
 * "heir", gets the locks back unless one of them conflicts with that list.
 *
 * Locks that a mount grants by itself, under a lock delegation, would be
 * missing from the list. So a file with a claim gets no lock delegation. The
 * exception is an heir that must still write changes of a memory mapping.
 * Locking is slower without a delegation, so a claim ends after
 * LOCK_CLAIMS_CHANGES_MAX changes of the file's locks. It also ends with the
 * first lock command of its heir, and with its file.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LOCK_CLAIMS_H
#define RAFTFS_STORAGED_CORE_SESSION_LOCK_CLAIMS_H

#include "common/locktable.h"
#include "storaged/core/apply.h"

#define LOCK_CLAIMS_CHANGES_MAX 256u
/* A claim lists the locks that were granted on its file since the session
 * expired. The claim ends if that list would grow beyond this length. */
#define LOCK_CLAIMS_LOCKS_MAX 64u

void lock_claims_add(struct apply *a, uint64_t ino, uint64_t session);

/* Records newly granted locks in the file's claims. Call it after each change
 * of the file's lock table. */
void lock_claims_note(struct apply *a, uint64_t ino,
		      const struct locktable *table);

RFS_MUST_USE bool lock_claims_exist(struct kv *kv, uint64_t ino);

/* For COMMAND_LOCK_RECLAIM: lets the command's session take over the locks of
 * the expired session. Returns EXIST if it has done so already. Returns LOCKED
 * if that session left no claim on the file, or if a wanted lock conflicts with
 * one that was taken since the expiry. */
RFS_MUST_USE enum rfs_err lock_claims_redeem(struct apply *a,
					     const struct locktable *wanted);

void lock_claims_erase(struct apply *a, uint64_t ino);

#endif
