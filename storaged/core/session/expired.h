/* Records of mounts' expired sessions, whose recorded answers are kept (rule
 * F34, STORAGE.md).
 *
 * A mount that returns after an outage repeats its commands in flight. It then
 * gets the first answer, or learns that the command never happened. So it can
 * send that data again in its next session, and no append happens twice.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_EXPIRED_H
#define RAFTFS_STORAGED_CORE_SESSION_EXPIRED_H

#include "storaged/core/session/session_record.h"

/* Beyond this number, the session that expired first is forgotten. */
#define EXPIRED_MAX 1024u

struct expired {
	uint64_t ended_index;
	/* log index of its last command, or of its opening */
	uint64_t last_index;
	uint64_t floor;	    /* as in struct session */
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
