/* The thread that polls the node for recalls: requests that this mount return a
 * delegation or lease (core/recall.h). The thread only passes each recall to
 * the module concerned, so a slow return does not delay recalls of other kinds.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_RECALL_LISTENER_H
#define RAFTFS_CLIENT_MOUNT_BASE_RECALL_LISTENER_H

#include "client/lib/session.h"
#include "client/mount/base/worker_thread.h"
#include "client/mount/core/recall.h"

/* A module that holds one kind of delegation or lease. The listener's thread
 * calls these functions without any lock, and they must not block. */
struct recall_holder {
	/* Returns true while the session may have a delegation or lease of this
	 * kind, so that the listener must poll for it. */
	bool (*listens)(void *ctx);
	/* Called for each recall. Returns a pause in ns. The listener does not
	 * poll for this kind during the pause, because the node would repeat
	 * the recall at once. recall_listener_wake() ends the pause early. */
	int64_t (*heard)(void *ctx, const struct recall_notice *notice);
	void *ctx;
};

struct recall_listener {
	struct raftfs *fs;
	/* The callbacks for each kind of recall. Each module sets its own
	 * entry, before any module calls recall_listener_wake(). */
	struct recall_holder holders[RECALL_KINDS];
	struct worker_thread thread;
	_Atomic bool is_woken[RECALL_KINDS];

	/* Only the listener's thread uses the remaining fields. */
	int64_t rests_until_raw_ns[RECALL_KINDS];
	struct recall_polls polls;
	/* The requests that carry the polls. A poll has the same index here as
	 * in `polls`. */
	struct channel_group group;
};

void recall_listener_init(struct recall_listener *listener, struct raftfs *fs);

/* Makes the thread poll for this kind of recall again. Call it when the
 * holder's listens() has become true, or when the holder has answered a recall.
 * It takes the channel's lock. The first call starts the thread, so it must
 * come after fork(2). */
void recall_listener_wake(struct recall_listener *listener,
			  enum recall_kind kind);

/* After this returns, no function of `holders` is called any more. */
void recall_listener_stop(struct recall_listener *listener);

#endif
