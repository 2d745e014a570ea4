/* Polls for recalls, one after the other, while there is a delegation. */
#include "client/mount/base/recall_listener.h"

#include "client/lib/session.h"
#include "common/check.h"
#include "common/os/clock.h"

/* Returns the pause before the next poll. */
static int64_t poll_once(struct recall_listener *listener)
{
	struct raftfs *fs = listener->fs;
	struct recall_notice notice;
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	recall_request(&listener->recall, &call.request);
	/* Requests that wait for a lock go on in the next session. */
	if (listener->recall.kind == RECALL_LOCKS)
		call.request.session =
			session_ensure(fs, session_deadline_ns(fs));
	call.deadline_ns = units_add_sat(clock_raw_ns(), RECALL_POLL_LIMIT_NS);
	const enum rfs_err err = session_run_plain(fs, &call);
	const int64_t pause_ns =
		recall_heard(&listener->recall, err, call.reply, &notice);

	call_fini(&call);
	if (notice.object != 0)
		listener->ops->heard(listener->ctx, &notice);
	return pause_ns;
}

static int64_t turn(void *ctx)
{
	struct recall_listener *listener = ctx;

	return listener->ops->listens(listener->ctx) ? poll_once(listener) : -1;
}

void recall_listener_init(struct recall_listener *listener, struct raftfs *fs,
			  enum recall_kind kind,
			  const struct recall_listener_ops *ops, void *ctx)
{
	*listener = (struct recall_listener){
		.fs = fs, .ops = ops, .ctx = ctx, .recall.kind = kind};
	worker_thread_init(&listener->thread, turn, listener);
}

void recall_listener_wake(struct recall_listener *listener)
{
	CHECK(worker_thread_wake(&listener->thread) ||
	      listener->thread.stopping);
}

void recall_listener_stop(struct recall_listener *listener)
{
	worker_thread_stop(&listener->thread);
}
