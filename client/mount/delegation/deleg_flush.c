/* The holder's batches as calls of libraftfs, and recalls as its events. */
#include "client/mount/delegation/deleg_flush.h"

#include "client/mount/core/deleg_core_flush.h"

/* False: nothing is to be sent before *due_raw_ns. */
static bool send_next(struct deleg_state *deleg, struct call *call,
		      int64_t *due_raw_ns)
{
	deleg_state_lock(deleg);
	const bool sends =
		deleg_core_flush_next(&deleg->core, deleg_state_now(deleg),
				      &call->request, due_raw_ns);

	deleg_state_unlock(deleg);
	if (!sends)
		return false;
	const enum rfs_err err = session_run(deleg->fs, call);

	deleg_state_lock(deleg);
	const bool lost = deleg_core_flush_heard(
		&deleg->core, deleg_state_now(deleg), err, call->reply);

	deleg_state_unlock(deleg);
	if (lost && deleg->lost != NULL)
		deleg->lost(deleg->lost_ctx);
	return true;
}

static void flush(void *ctx, const uint64_t *keys, size_t count)
{
	struct deleg_state *deleg = ctx;
	int64_t due_raw_ns;
	struct call call;
	bool sent;

	(void)keys;
	(void)count;
	do {
		deleg_state_call_init(&call);
		sent = send_next(deleg, &call, &due_raw_ns);
		call_fini(&call);
	} while (sent);
	flush_queue_add(&deleg->files->flushes, &deleg->flush, due_raw_ns);
}

static bool listens(void *ctx)
{
	struct deleg_state *deleg = ctx;

	deleg_state_lock(deleg);
	const bool does = deleg_core_listens(&deleg->core);

	deleg_state_unlock(deleg);
	return does;
}

static void on_recall(void *ctx, const struct recall_notice *notice)
{
	struct deleg_state *deleg = ctx;

	deleg_state_lock(deleg);
	deleg_core_recalled(&deleg->core, deleg_state_now(deleg),
			    notice->object);
	deleg_state_unlock(deleg);
}

void deleg_flush_init(struct deleg_state *deleg)
{
	static const struct recall_listener_ops ops = {listens, on_recall};

	flush_queue_serve(&deleg->files->flushes, FLUSH_HELD, flush, deleg);
	recall_listener_init(&deleg->listener, deleg->fs, RECALL_HOLDS, &ops,
			     deleg);
}

/* The listener's last poll overlaps the last batches. */
void deleg_flush_stop(struct deleg_state *deleg)
{
	deleg_state_lock(deleg);
	deleg_core_stop(&deleg->core);
	while (!deleg_core_is_idle(&deleg->core))
		(void)deleg_state_wait(deleg, INT64_MAX);
	deleg_state_unlock(deleg);
	recall_listener_stop(&deleg->listener);
	flush_queue_stop(&deleg->files->flushes, FLUSH_HELD);
}
