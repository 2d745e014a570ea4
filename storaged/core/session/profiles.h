/* A session's profile: who its client is, and how far it has answered roll
 * calls. It is apart from the session's record, which every command reads.
 *
 * A profile outlives its session in two cases. After an expiry it stays until
 * the client learns of that, because so long the client can be fenced. After a
 * fence it stays for ever (F47).
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_PROFILES_H
#define RAFTFS_STORAGED_CORE_SESSION_PROFILES_H

#include "storaged/core/session/sessions_store.h"

struct profile {
	uint64_t session;
	bool is_fenced;
	uint64_t called_index;
	uint64_t answered_index;
	/* Of the session, once it has ended. */
	int64_t opened_ts_ns;
	int64_t renewed_ts_ns;
	/* Views, as from kv_get(). */
	struct bytes label;
	struct bytes client; /* a ClientInfo, which the core does not read */
};

/* False: there is none, and *profile is a new one. */
bool profiles_find(struct kv *kv, uint64_t session, struct profile *profile);
void profiles_save(struct kv *kv, const struct profile *profile);

/* The first session after this one that is open or has a profile; 0: none. */
uint64_t profiles_next(struct kv *kv, uint64_t session);

/* Takes command.note, if there is one. */
void profiles_describe(struct apply *a, uint64_t session);

/* Saves the profile with what it needs after the end of the session. */
void profiles_keep(struct kv *kv, struct profile *profile,
		   const struct session *session);

/* Removes it, unless it is fenced. */
void profiles_forget(struct kv *kv, uint64_t session);

RFS_MUST_USE bool profiles_is_fenced(struct kv *kv, uint64_t session);

/* COMMAND_CALL_SESSIONS. */
enum rfs_err profiles_call(struct apply *a);

#endif
