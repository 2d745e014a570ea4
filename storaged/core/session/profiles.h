/* A session's profile says who its client is. It also says whether the client
 * has answered the latest "roll call", a request to list its locks and open
 * files. The profile is separate from the session's record, because every
 * command reads that record.
 *
 * A profile outlives its session in two cases. After an expiry it stays until
 * the client learns of the expiry, because an administrator can ban (fence) the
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
	/* Log times of the session's opening and last renewal. They are set
	 * only once the session has ended. */
	int64_t opened_ts_ns;
	int64_t renewed_ts_ns;
	/* These point into kv, like values of kv_get(). */
	struct bytes label;
	/* The client's description of itself: an encoded ClientInfo message,
	 * which the core does not parse. */
	struct bytes client;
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

/* Removes the session's profile, unless an administrator has banned (fenced)
 * its client. */
void profiles_forget(struct kv *kv, uint64_t session);

RFS_MUST_USE bool profiles_is_fenced(struct kv *kv, uint64_t session);

/* Applies COMMAND_CALL_SESSIONS, which asks the listed sessions to report their
 * locks and open files. */
enum rfs_err profiles_call(struct apply *a);

#endif
