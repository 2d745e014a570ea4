/* The mount that owns a directory. After a mount has taken a directory, no
 * change of an earlier owner takes effect (rule F39).
 *
 * A record names the owner by a token, which is the log index of the entry that
 * made it the owner. It also has the owner's newest session. Another mount can
 * take the directory only after that session has ended, so the commands of the
 * old owner are refused already. The old owner uses no new session before it
 * has confirmed its token there, and no token is ever used again.
 *
 * The record outlives the session, so that an owner goes on after an outage. It
 * ends with its directory. Snapshots do not have it.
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

/* Returns NOENT if the directory never had an owner, CORRUPT, or the error of
 * kv. */
RFS_MUST_USE enum rfs_err owners_load(struct kv *kv, uint64_t dir,
				      struct owner_record *owner);

/* Applies COMMAND_OWN. */
enum rfs_err owners_apply(struct apply *a);

/* Call when a directory is destroyed. */
void owners_erase(struct apply *a, uint64_t dir);

#endif
