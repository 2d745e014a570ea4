/* Remembers the expired sessions of mounts, so that the cluster can keep the
 * recorded answers to their commands (rule F34, STORAGE.md).
 *
 * A mount that returns after an outage repeats its unanswered commands. For
 * each, it gets the original answer, or learns that the command was never
 * applied. So it can send the missing data again in its next session, and no
 * append happens twice.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_EXPIRED_H
#define RAFTFS_STORAGED_CORE_SESSION_EXPIRED_H

#include "storaged/core/session/session_record.h"

/* The most expired sessions that are remembered. Beyond this number, the
 * session that expired first is forgotten. */
#define EXPIRED_MAX 1024u

struct expired {
	uint64_t ended_index;
	/* Log index of the session's last command, or of its opening if it sent
	 * none. */
	uint64_t last_index;
	/* The client has received the answers to all commands with sequence
	 * numbers below this. */
	uint64_t floor;
	struct bytes label; /* points into kv, like a value of kv_get() */
};

void expired_add(struct apply *a, const struct session *session,
		 uint64_t last_index);

/* Returns false if the session has no such record, or if kv has failed. */
RFS_MUST_USE bool expired_find(struct kv *kv, uint64_t session,
			       struct expired *expired);

/* Returns false if the session had no such record. */
bool expired_remove(struct kv *kv, uint64_t session);

/* Returns the session that expired first if there are more than EXPIRED_MAX
 * records, and otherwise 0. */
uint64_t expired_surplus(struct kv *kv);

#endif
