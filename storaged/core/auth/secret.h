/* The secret of the cluster, known only to the storageds. They sign tickets
 * with it, which other nodes verify (storaged/auth/ticketing.h). The first
 * COMMAND_SECRET makes it. */
#ifndef RAFTFS_STORAGED_CORE_AUTH_SECRET_H
#define RAFTFS_STORAGED_CORE_AUTH_SECRET_H

#include "storaged/core/apply.h"

/* Applies COMMAND_SECRET. Does nothing if the state has a secret already. */
enum rfs_err secret_set(struct apply *a);

/* Returns NOENT if the state has no secret yet. */
RFS_MUST_USE enum rfs_err secret_get(struct kv *kv,
				     uint8_t secret[COMMAND_SECRET_BYTES]);

#endif
