/* A random key that only the storaged daemons of the cluster know. The first
 * COMMAND_SECRET sets it. A node uses the key to sign tickets, which prove to
 * other nodes that a remote client has reached an inode by a path
 * (storaged/auth/ticketing.h). */
#ifndef RAFTFS_STORAGED_CORE_AUTH_SECRET_H
#define RAFTFS_STORAGED_CORE_AUTH_SECRET_H

#include "storaged/core/apply.h"

/* Applies COMMAND_SECRET. Does nothing if the state has a secret already. */
enum rfs_err secret_set(struct apply *a);

/* Returns NOENT if the state has no secret yet. */
RFS_MUST_USE enum rfs_err secret_get(struct kv *kv,
				     uint8_t secret[COMMAND_SECRET_BYTES]);

#endif
