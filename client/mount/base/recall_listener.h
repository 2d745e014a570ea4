/* The thread that polls for recalls of all kinds (core/recall.h). It only
 * passes them on, so a slow return holds up no other kind. */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_RECALL_LISTENER_H
#define RAFTFS_CLIENT_MOUNT_BASE_RECALL_LISTENER_H

#include "client/lib/session.h"
#include "client/mount/base/worker_thread.h"
#include "client/mount/core/recall.h"

/* The thread calls these without any lock. They must not wait. */
struct recall_holder {
	/* May the session have something that can be recalled? */
	bool (*listens)(void *ctx);
	/* For a notice that has an object. The node would repeat it at once, so
	 * the kind rests for the returned time, or until its next wake. */
	int64_t (*heard)(void *ctx, const struct recall_notice *notice);
	void *ctx;
};

struct recall_listener {
	struct raftfs *fs;
	/* Each module sets its own, before the first wake of any. */
	struct recall_holder holders[RECALL_KINDS];
	struct worker_thread thread;
	_Atomic bool is_woken[RECALL_KINDS];

	/* The thread's own. */
	int64_t rests_until_raw_ns[RECALL_KINDS];
	struct recall_polls polls;
	struct channel_group group; /* their calls, by the same index */
};

void recall_listener_init(struct recall_listener *listener, struct raftfs *fs);

/* Call when listens() has become true, or a recall is answered. It takes the
 * channel's lock. The first call starts the thread, so it must come after
 * fork(2). */
void recall_listener_wake(struct recall_listener *listener,
			  enum recall_kind kind);

/* No holder is called afterwards. */
void recall_listener_stop(struct recall_listener *listener);

#endif
