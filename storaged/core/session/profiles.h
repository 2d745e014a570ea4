/* A session's profile: who its client is, and how far it has answered roll
 * calls. The profile is separate from the session's record, because every
 * command reads that record.
 *
 * A profile outlives its session in two cases. After an expiry it stays until
 * the client learns of the expiry, because an administrator can fence the
 * client until then. After a fence it stays for ever, so that the client's
 * changes are always refused (F47).
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_PROFILES_H
#define RAFTFS_STORAGED_CORE_SESSION_PROFILES_H

#include "storaged/core/session/session_record.h"

struct profile {
	uint64_t session;
	bool is_fenced;
	uint64_t called_index;
	uint64_t answered_index;
	/* The stamps of the session's opening and last renewal; set once the
	 * session has ended. */
	int64_t opened_ts_ns;
	int64_t renewed_ts_ns;
	/* These point into kv, like values of kv_get(). */
	struct bytes label;
	struct bytes client; /* a ClientInfo, which the core does not read */
};

/* Returns false, with an empty *profile, if the session has no profile. */
bool profiles_find(struct kv *kv, uint64_t session, struct profile *profile);
void profiles_save(struct kv *kv, const struct profile *profile);

/* Returns the next session after `session` that is open or has a profile, or 0
 * if there is none. */
uint64_t profiles_next(struct kv *kv, uint64_t session);

/* Saves command.note, if there is one, as the description of the session's
 * client. */
void profiles_describe(struct apply *a, uint64_t session);

/* Copies the session's label and times into the profile and saves it, so that
 * they outlive the session. */
void profiles_keep(struct kv *kv, struct profile *profile,
		   const struct session *session);

/* Removes the profile, unless the session is fenced. */
void profiles_forget(struct kv *kv, uint64_t session);

RFS_MUST_USE bool profiles_is_fenced(struct kv *kv, uint64_t session);

/* Applies COMMAND_CALL_SESSIONS, a roll call. */
enum rfs_err profiles_call(struct apply *a);

#endif
