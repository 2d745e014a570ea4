/* The thread that polls for recalls of one kind of delegation (core/recall.h).
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_RECALL_LISTENER_H
#define RAFTFS_CLIENT_MOUNT_BASE_RECALL_LISTENER_H

#include "client/lib/raftfs.h"
#include "client/mount/core/recall.h"
#include "client/mount/base/worker_thread.h"

/* The thread calls these without any lock. They may block. */
struct recall_listener_ops {
	/* May the session have something that can be recalled? */
	bool (*listens)(void *ctx);
	/* Called only for a notice that has an object. */
	void (*heard)(void *ctx, const struct recall_notice *notice);
};

struct recall_listener {
	struct raftfs *fs;
	const struct recall_listener_ops *ops;
	void *ctx;
	struct recall recall;
	struct worker_thread thread;
};

void recall_listener_init(struct recall_listener *listener, struct raftfs *fs,
			  enum recall_kind kind,
			  const struct recall_listener_ops *ops, void *ctx);

/* Call when ops->listens() has become true; any lock may be held. The first
 * call starts the thread, so it must come after fork(2). */
void recall_listener_wake(struct recall_listener *listener);

/* Waits for the poll that is under way. */
void recall_listener_stop(struct recall_listener *listener);

#endif
