/* One thread sends the stores, and another one waits for their answers. */
#include "client/mount/delegation/deleg_store.h"

#include <stdlib.h>

#include "client/mount/core/deleg_core_store.h"
#include "common/units.h"

#define ROOM_LIMIT_NS NS_PER_SEC
#define AGAIN_NS      (10 * NS_PER_MS)

struct deleg_store {
	struct deleg_store *prev, *next;
	struct outstore *store;
	struct call call;
};

static void end_store(struct deleg_state *deleg, struct deleg_store *sent,
		      enum rfs_err err)
{
	deleg_state_lock(deleg);
	deleg_core_store_heard(&deleg->core, deleg_state_now(deleg),
			       sent->store, err, sent->call.reply);
	deleg_state_unlock(deleg);
	call_fini(&sent->call);
	free(sent);
}

static int64_t collect_answers(void *ctx)
{
	struct deleg_state *deleg = ctx;

	for (;;) {
		deleg_state_lock(deleg);
		struct deleg_store *sent = DL_SHIFT(deleg->stores);

		deleg_state_unlock(deleg);
		if (sent == NULL)
			return -1;
		end_store(deleg, sent, session_end(deleg->fs, &sent->call));
	}
}

/* Calls leave in order. So only one store at a time waits for the socket, and
 * batches and reads pass the others. */
static void send_store(struct deleg_state *deleg, struct deleg_store *sent)
{
	const enum rfs_err err = session_begin(deleg->fs, &sent->call);

	if (err != RFS_ERR_OK) {
		end_store(deleg, sent, err);
		return;
	}
	channel_flush(&deleg->fs->shared->channel, &sent->call);
	deleg_state_lock(deleg);
	DL_APPEND(deleg->stores, sent);
	deleg_state_unlock(deleg);
	if (!worker_thread_wake(&deleg->collector))
		(void)collect_answers(deleg);
}

static int64_t send_next(void *ctx)
{
	struct deleg_store *sent = malloc(sizeof(*sent));
	struct deleg_state *deleg = ctx;
	int64_t due_raw_ns;

	if (sent == NULL)
		return AGAIN_NS;
	call_init(&sent->call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	sent->call.first = true;
	deleg_state_lock(deleg);
	const struct deleg_core_now now = deleg_state_now(deleg);

	sent->store = deleg_core_store_next(&deleg->core, now,
					    &sent->call.request, &due_raw_ns);
	deleg_state_unlock(deleg);
	if (sent->store != NULL) {
		send_store(deleg, sent);
		return 0;
	}
	call_fini(&sent->call);
	free(sent);
	return due_raw_ns == INT64_MAX ? -1 : due_raw_ns - now.raw_ns;
}

void deleg_store_init(struct deleg_state *deleg)
{
	worker_thread_init(&deleg->storer, send_next, deleg);
	worker_thread_init(&deleg->collector, collect_answers, deleg);
}

void deleg_store_stop(struct deleg_state *deleg)
{
	worker_thread_stop(&deleg->storer);
	worker_thread_stop(&deleg->collector);
	(void)collect_answers(deleg);
}

void deleg_store_ask_room(struct deleg_state *deleg, const struct raftfs *fs)
{
	struct raftfs brief = session_within(fs, ROOM_LIMIT_NS);
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ROOM);
	call.first = true;
	const bool can_store = worker_thread_wake(&deleg->storer) &&
			       session_run(&brief, &call) == RFS_ERR_OK;

	deleg_state_lock(deleg);
	deleg_core_store_room(&deleg->core, deleg_state_now(deleg),
			      can_store ? call.reply : NULL);
	deleg_state_unlock(deleg);
	call_fini(&call);
}
