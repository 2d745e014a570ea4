/* Records which mount owns a directory (mount option "exclusive"). After a
 * mount has taken a directory, no change of an earlier owner takes effect (rule
 * F39).
 *
 * A record identifies the owner by a token: the log index of the entry that
 * made it the owner. It also has the owner's newest session. Another mount can
 * take the directory only after that session has ended, so the commands of the
 * old owner are refused already. Before an owner uses a new session, it must
 * confirm its token in that session. This fails if another mount has taken the
 * directory, because no token is ever used again.
 *
 * The record outlives the session, so that an owner can continue after an
 * outage. The record ends with its directory, and is not part of snapshots.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_OWNERS_H
#define RAFTFS_STORAGED_CORE_SESSION_OWNERS_H

#include "storaged/core/apply.h"

struct owner_record {
	uint64_t token;
	uint64_t session;
	/* The owner's host name, only for display. It points into kv, like a
	 * value of kv_get(). */
	struct bytes host;
};

/* Loads the record of the mount that owns the directory. Returns NOENT if the
 * directory never had an owner, CORRUPT, or the error of kv. */
RFS_MUST_USE enum rfs_err owners_load(struct kv *kv, uint64_t dir,
				      struct owner_record *owner);

/* Applies COMMAND_OWN: makes a mount the directory's owner, or moves its
 * ownership to its new session. */
enum rfs_err owners_apply(struct apply *a);

/* Deletes the directory's owner record, if any. Call it when the directory is
 * destroyed. */
void owners_erase(struct apply *a, uint64_t dir);

#endif
