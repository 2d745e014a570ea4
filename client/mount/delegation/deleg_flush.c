/* The holder's batches as calls of libraftfs, and recalls as its events. */
#include "client/mount/delegation/deleg_flush.h"

#include "client/mount/core/holder_flush.h"

/* False: nothing is to be sent before *due_raw_ns. */
static bool send_next(struct deleg_state *hold, struct call *call,
		      int64_t *due_raw_ns)
{
	deleg_state_lock(hold);
	const bool sends =
		holder_flush_next(&hold->holder, deleg_state_now(hold),
				  &call->request, due_raw_ns);

	deleg_state_unlock(hold);
	if (!sends)
		return false;
	const enum rfs_err err = session_run(hold->fs, call);

	deleg_state_lock(hold);
	const bool lost = holder_flush_heard(
		&hold->holder, deleg_state_now(hold), err, call->reply);

	deleg_state_unlock(hold);
	if (lost && hold->lost != NULL)
		hold->lost(hold->lost_ctx);
	return true;
}

static void flush(void *ctx, const uint64_t *keys, size_t count)
{
	struct deleg_state *hold = ctx;
	int64_t due_raw_ns;
	struct call call;
	bool sent;

	(void)keys;
	(void)count;
	do {
		deleg_state_call_init(&call);
		sent = send_next(hold, &call, &due_raw_ns);
		call_fini(&call);
	} while (sent);
	flush_queue_add(&hold->files->flushes, &hold->flush, due_raw_ns);
}

static bool listens(void *ctx)
{
	struct deleg_state *hold = ctx;

	deleg_state_lock(hold);
	const bool does = holder_listens(&hold->holder);

	deleg_state_unlock(hold);
	return does;
}

static void on_recall(void *ctx, const struct recall_notice *notice)
{
	struct deleg_state *hold = ctx;

	deleg_state_lock(hold);
	holder_recalled(&hold->holder, deleg_state_now(hold), notice->object);
	deleg_state_unlock(hold);
}

void deleg_flush_init(struct deleg_state *hold)
{
	static const struct recall_listener_ops ops = {listens, on_recall};

	flush_queue_serve(&hold->files->flushes, FLUSH_HELD, flush, hold);
	recall_listener_init(&hold->listener, hold->fs, RECALL_HOLDS, &ops,
			     hold);
}

/* The listener's last poll overlaps the last batches. */
void deleg_flush_stop(struct deleg_state *hold)
{
	deleg_state_lock(hold);
	holder_stop(&hold->holder);
	while (!holder_is_idle(&hold->holder))
		(void)deleg_state_wait(hold, INT64_MAX);
	deleg_state_unlock(hold);
	recall_listener_stop(&hold->listener);
	flush_queue_stop(&hold->files->flushes, FLUSH_HELD);
}
