/* One thread sends the deposits, and another one waits for their answers. */
#include "client/mount/delegation/deleg_deposit.h"

#include <stdlib.h>

#include "client/mount/core/deleg_core_deposit.h"
#include "common/units.h"

#define ROOM_LIMIT_NS NS_PER_SEC
#define AGAIN_NS      (10 * NS_PER_MS)

struct deleg_deposit {
	struct deleg_deposit *prev, *next;
	struct deposit *deposit;
	struct call call;
};

static void end_deposit(struct deleg_state *deleg, struct deleg_deposit *sent,
			enum rfs_err err)
{
	deleg_state_lock(deleg);
	deleg_core_deposit_heard(&deleg->core, deleg_state_now(deleg),
				 sent->deposit, err, sent->call.reply);
	deleg_state_unlock(deleg);
	call_fini(&sent->call);
	free(sent);
}

static int64_t collect_answers(void *ctx)
{
	struct deleg_state *deleg = ctx;

	for (;;) {
		deleg_state_lock(deleg);
		struct deleg_deposit *sent = DL_SHIFT(deleg->deposits);

		deleg_state_unlock(deleg);
		if (sent == NULL)
			return -1;
		end_deposit(deleg, sent, session_end(deleg->fs, &sent->call));
	}
}

/* Calls leave in order. So only one deposit at a time waits for the socket, and
 * batches and reads pass the others. */
static void send_deposit(struct deleg_state *deleg, struct deleg_deposit *sent)
{
	const enum rfs_err err = session_begin(deleg->fs, &sent->call);

	if (err != RFS_ERR_OK) {
		end_deposit(deleg, sent, err);
		return;
	}
	channel_flush(&deleg->fs->shared->channel, &sent->call);
	deleg_state_lock(deleg);
	DL_APPEND(deleg->deposits, sent);
	deleg_state_unlock(deleg);
	if (!worker_thread_wake(&deleg->collector))
		(void)collect_answers(deleg);
}

static int64_t send_next(void *ctx)
{
	struct deleg_deposit *sent = malloc(sizeof(*sent));
	struct deleg_state *deleg = ctx;
	int64_t due_raw_ns;

	if (sent == NULL)
		return AGAIN_NS;
	call_init(&sent->call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	sent->call.first = true;
	deleg_state_lock(deleg);
	const struct deleg_core_now now = deleg_state_now(deleg);

	sent->deposit = deleg_core_deposit_next(
		&deleg->core, now, &sent->call.request, &due_raw_ns);
	deleg_state_unlock(deleg);
	if (sent->deposit != NULL) {
		send_deposit(deleg, sent);
		return 0;
	}
	call_fini(&sent->call);
	free(sent);
	return due_raw_ns == INT64_MAX ? -1 : due_raw_ns - now.raw_ns;
}

void deleg_deposit_init(struct deleg_state *deleg)
{
	worker_thread_init(&deleg->depositor, send_next, deleg);
	worker_thread_init(&deleg->collector, collect_answers, deleg);
}

void deleg_deposit_stop(struct deleg_state *deleg)
{
	worker_thread_stop(&deleg->depositor);
	worker_thread_stop(&deleg->collector);
	(void)collect_answers(deleg);
}

void deleg_deposit_ask_room(struct deleg_state *deleg, const struct raftfs *fs)
{
	struct raftfs brief = session_within(fs, ROOM_LIMIT_NS);
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ROOM);
	call.first = true;
	const bool can_deposit = worker_thread_wake(&deleg->depositor) &&
				 session_run(&brief, &call) == RFS_ERR_OK;

	deleg_state_lock(deleg);
	deleg_core_deposit_room(&deleg->core, deleg_state_now(deleg),
				can_deposit ? call.reply : NULL);
	deleg_state_unlock(deleg);
	call_fini(&call);
}
