/* Sends the data of large delegated writes to the nodes as one stream of
 * chunks, before the batches that refer to them. Each such chunk is called a
 * deposit (H17 and H18, MOUNT.md).
 *
 * Many deposits are in flight at a time. They change no file, so they need no
 * order, no session and no barrier, and may be repeated.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_DEPOSIT_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_DEPOSIT_H

#include "client/mount/core/deleg_core.h"

/* The most deposits in flight at a time. */
#define DELEG_CORE_DEPOSITS_MAX 72u

/* Reports the node's answer to OP_ROOM, which asks for the free space and the
 * largest deposit. The driver sends that request at the step DELEG_CORE_ROOM.
 * `reply` is NULL if the request failed. */
void deleg_core_deposit_room(struct deleg_core *core, struct deleg_core_now now,
			     const DistributedFs__FileReply *reply);

/* Returns the most data that the next deposit may have; 0 if the node accepts
 * none. */
size_t deleg_core_deposit_window_bytes(const struct deleg_core *core);

/* Returns the length up to which a write's data always travels inside its batch
 * of commands. Only longer writes may be sent ahead of the batch, as deposits.
 */
size_t deleg_core_deposit_inline_bytes(const struct deleg_core *core);

/* Returns true if writers must wait, because the uncommitted deposits have
 * reached their limit. */
bool deleg_core_deposit_is_full(const struct deleg_core *core);

/* Returns the next deposit to send, and fills in *request, which the caller has
 * initialized. The request's data stays valid until deleg_core_deposit_heard().
 * After NULL, call again at the effect DELEG_CORE_DEPOSIT, or at *due_raw_ns
 * unless that is INT64_MAX. */
struct deposit *deleg_core_deposit_next(struct deleg_core *core,
					struct deleg_core_now now,
					DistributedFs__FileRequest *request,
					int64_t *due_raw_ns);

/* Reports the result of a request from deleg_core_deposit_next(). `reply` is
 * used only if `err` is RFS_ERR_OK. */
void deleg_core_deposit_heard(struct deleg_core *core,
			      struct deleg_core_now now,
			      struct deposit *deposit, enum rfs_err err,
			      const DistributedFs__FileReply *reply);

#endif
