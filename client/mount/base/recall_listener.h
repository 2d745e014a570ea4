/* The thread that polls for recalls of all kinds (core/recall.h). It only
 * passes them on, so a slow return holds up no other kind. */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_RECALL_LISTENER_H
#define RAFTFS_CLIENT_MOUNT_BASE_RECALL_LISTENER_H

#include "client/lib/session.h"
#include "client/mount/base/worker_thread.h"
#include "client/mount/core/recall.h"

/* A module that holds one kind of delegation or lease. The listener's thread
 * calls these functions without any lock, and they must not block. */
struct recall_holder {
	/* May the session have something that can be recalled? */
	bool (*listens)(void *ctx);
	/* Called for a notice that recalls something. The node would repeat the
	 * notice at once, so this kind of recall is left out of the poll for
	 * the returned time in ns, or until recall_listener_wake() is called
	 * for it. */
	int64_t (*heard)(void *ctx, const struct recall_notice *notice);
	void *ctx;
};

struct recall_listener {
	struct raftfs *fs;
	/* Each module sets its own entry, before any module calls
	 * recall_listener_wake(). */
	struct recall_holder holders[RECALL_KINDS];
	struct worker_thread thread;
	_Atomic bool is_woken[RECALL_KINDS];

	/* Only the listener's thread uses the remaining fields. */
	int64_t rests_until_raw_ns[RECALL_KINDS];
	struct recall_polls polls;
	/* The call of each poll, at the same index as in `polls`. */
	struct channel_group group;
};

void recall_listener_init(struct recall_listener *listener, struct raftfs *fs);

/* Call when listens() has become true, or a recall is answered. It takes the
 * channel's lock. The first call starts the thread, so it must come after
 * fork(2). */
void recall_listener_wake(struct recall_listener *listener,
			  enum recall_kind kind);

/* After this returns, no function of `holders` is called any more. */
void recall_listener_stop(struct recall_listener *listener);

#endif
