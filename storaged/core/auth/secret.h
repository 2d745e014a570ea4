/* The secret of the cluster, known only to the storageds. They sign tickets
 * with it, which other nodes verify (storaged/auth/ticketing.h). The first
 * COMMAND_SECRET makes it. */
#ifndef RAFTFS_STORAGED_CORE_AUTH_SECRET_H
#define RAFTFS_STORAGED_CORE_AUTH_SECRET_H

#include "storaged/core/apply.h"

/* COMMAND_SECRET. A later one changes nothing. */
enum rfs_err secret_set(struct apply *a);

/* NOENT: there is none yet. */
RFS_MUST_USE enum rfs_err secret_get(struct kv *kv,
				     uint8_t secret[COMMAND_SECRET_BYTES]);

#endif
