/* The record of a session. It is separate from sessions.h, because modules that
 * sessions.c calls need it too. */
#ifndef RAFTFS_STORAGED_CORE_SESSION_SESSION_RECORD_H
#define RAFTFS_STORAGED_CORE_SESSION_SESSION_RECORD_H

#include "storaged/core/apply.h"

struct session {
	uint64_t session;
	uint32_t node;
	int64_t lease_ns;
	int64_t opened_ts_ns;
	int64_t renewed_ts_ns;
	uint64_t floor;
	uint8_t label[COMMAND_LABEL_MAX];
	uint32_t label_bytes;
};

/* Returns NO_SESSION if the session is not open, CORRUPT, or the error of
 * kv. */
RFS_MUST_USE enum rfs_err sessions_load(struct kv *kv, uint64_t number,
					struct session *session);
RFS_MUST_USE enum rfs_err sessions_decode(struct kv *kv, uint64_t number,
					  struct bytes value,
					  struct session *session);

void sessions_save(struct kv *kv, const struct session *session);

/* Renews the session: its timeout starts again at this log entry. Returns
 * NO_SESSION if the session is not open. */
enum rfs_err sessions_extend(struct apply *a, uint64_t number);

#endif
