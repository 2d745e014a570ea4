/* Tells a client that a file lock which it waits for may have been granted.
 * Also tells it that it must return a delegation or a lease (a recall).
 *
 * Each client keeps one long-poll request open (OP_RECALLS). The request names
 * a log index. The answer is a recall, or the first file whose locks changed
 * after that index, or is empty after a second. The latest events are
 * remembered, so the client misses nothing between two requests.
 */
#ifndef RAFTFS_STORAGED_NOTIFY_LOCKWATCH_H
#define RAFTFS_STORAGED_NOTIFY_LOCKWATCH_H

#include <stdint.h>

#include "storaged/runtime.h"
#include "storaged/request/request.h"

struct lockwatch;

struct lockwatch_deps {
	const struct runtime *rt;
	struct state *state;
};

/* Returns NULL if out of memory. */
struct lockwatch *lockwatch_new(const struct lockwatch_deps *deps);

/* Fails the clients' waiting requests. Do not call lockwatch_start()
 * afterwards. This function and lockwatch_free() accept NULL. */
void lockwatch_stop(struct lockwatch *watch);
/* Call it after lockwatch_stop(). */
void lockwatch_free(struct lockwatch *watch);

/* Reports that the applied entry at `index` has changed the locks of the file
 * `ino`. If `ino` is 0, the entry has recalled delegations. */
void lockwatch_event(struct lockwatch *watch, uint64_t ino, uint64_t index);

/* Answers OP_RECALLS, now or later. */
void lockwatch_start(struct lockwatch *watch, struct request *request);

/* Answers OP_LOCKS from the state in kv. */
RFS_MUST_USE enum rfs_err lockwatch_look(const struct request *request,
					 struct kv *kv,
					 DistributedFs__FileReply *reply);

#endif
