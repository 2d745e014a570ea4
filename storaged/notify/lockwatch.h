/* Tells clients that a lock which they wait for may have been granted, or that
 * a delegation or a lease is recalled.
 *
 * A client keeps one question open (OP_RECALLS); before 0.13, one for each kind
 * (OP_LOCK_EVENTS). It is answered with a recall, with the first file whose
 * locks changed after the log index that the client names, or with nothing
 * after a second. The latest events are remembered, so nothing is missed
 * between two questions.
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

/* NULL: out of memory. */
struct lockwatch *lockwatch_new(const struct lockwatch_deps *deps);

/* Open questions fail. Start no more afterwards. Both take NULL. */
void lockwatch_stop(struct lockwatch *watch);
void lockwatch_free(struct lockwatch *watch); /* after the stop */

/* Locks of this file changed with the entry at index, which is applied; 0:
 * holds were recalled. */
void lockwatch_event(struct lockwatch *watch, uint64_t ino, uint64_t index);

/* Answers either question, now or later. */
void lockwatch_start(struct lockwatch *watch, struct request *request);

/* Answers OP_LOCKS from the state in kv. */
RFS_MUST_USE enum rfs_err lockwatch_look(const struct request *request,
					 struct kv *kv,
					 DistributedFs__FileReply *reply);

#endif
