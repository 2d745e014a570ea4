/* Large data of delegated writes goes to the nodes as one stream of chunks,
 * ahead of the batches that name them (H17 and H18, MOUNT.md).
 *
 * Many stores are in flight at a time. They change no file, so they need no
 * order, no session and no barrier, and may be repeated.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_STORE_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_STORE_H

#include "client/mount/core/deleg_core.h"

#define DELEG_CORE_STORES_MAX 72u /* in flight */

/* The answer to OP_ROOM, after the step DELEG_CORE_ROOM. NULL: there is none.
 */
void deleg_core_store_room(struct deleg_core *core, struct deleg_core_now now,
			   const DistributedFs__FileReply *reply);

/* The most data of the next store. 0: the node takes none. */
size_t deleg_core_store_window_bytes(const struct deleg_core *core);

/* Writes up to this length stay in their batch. */
size_t deleg_core_store_inline_bytes(const struct deleg_core *core);

/* Must programs wait, because enough data is on its way? */
bool deleg_core_store_is_full(const struct deleg_core *core);

/* Fills in *request, which was initialized. Its data stays until
 * deleg_core_store_heard(). NULL: call again at *due_raw_ns (INT64_MAX: never),
 * or at DELEG_CORE_STORE. */
struct outstore *deleg_core_store_next(struct deleg_core *core,
				       struct deleg_core_now now,
				       DistributedFs__FileRequest *request,
				       int64_t *due_raw_ns);

/* The result of that request; reply counts only with RFS_ERR_OK. */
void deleg_core_store_heard(struct deleg_core *core, struct deleg_core_now now,
			    struct outstore *store, enum rfs_err err,
			    const DistributedFs__FileReply *reply);

#endif
