/* Claims: after a mount's session has expired, its next session gets back each
 * lock that no other client has taken (rule F49, STORAGE.md). A claim concerns
 * one file.
 *
 * The locks themselves end with the session, so they delay nobody. The claim
 * lists all locks that the file has had since. The mount's next session, the
 * heir, gets the locks back unless one of them conflicts with that list.
 *
 * Locks under a lock delegation would be missing from the list, so a file with
 * a claim gets no lock delegation, except for an heir that must still write
 * changes of a memory mapping. That slows locking down, so a claim ends after
 * LOCK_CLAIMS_CHANGES_MAX changes of the file's locks. It also ends with the
 * first lock command of its heir, and with its file.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LOCK_CLAIMS_H
#define RAFTFS_STORAGED_CORE_SESSION_LOCK_CLAIMS_H

#include "common/locktable.h"
#include "storaged/core/apply.h"

#define LOCK_CLAIMS_CHANGES_MAX 256u
/* A claim also ends if its list needs more locks than this. */
#define LOCK_CLAIMS_LOCKS_MAX 64u

void lock_claims_add(struct apply *a, uint64_t ino, uint64_t session);

/* Call with the file's table after each change of it. */
void lock_claims_note(struct apply *a, uint64_t ino,
		      const struct locktable *table);

RFS_MUST_USE bool lock_claims_exist(struct kv *kv, uint64_t ino);

/* For COMMAND_LOCK_RECLAIM: makes the command's session the heir. Returns EXIST
 * if it is the heir already. Returns LOCKED if there is no claim, or if a
 * wanted lock conflicts with one that was taken since the expiry. */
RFS_MUST_USE enum rfs_err lock_claims_redeem(struct apply *a,
					     const struct locktable *wanted);

void lock_claims_erase(struct apply *a, uint64_t ino);

#endif
