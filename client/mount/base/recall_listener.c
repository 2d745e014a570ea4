/* Keeps a poll open while there is a delegation, a lease or a lock. */
#include "client/mount/base/recall_listener.h"

#include <stdatomic.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/clock.h"

_Static_assert(RECALL_POLLS_MAX <= CHANNEL_GROUP_MAX, "a call for each poll");

/* Lowers *due_raw_ns to the first end of a pause. */
static unsigned int wanted_kinds(struct recall_listener *listener,
				 int64_t *due_raw_ns)
{
	unsigned int wanted = 0;

	for (unsigned int kind = 0; kind < RECALL_KINDS; kind++) {
		const struct recall_holder *holder = &listener->holders[kind];

		if (atomic_exchange(&listener->is_woken[kind], false))
			listener->rests_until_raw_ns[kind] = 0;
		const int64_t from_raw_ns =
			MAX(listener->rests_until_raw_ns[kind],
			    listener->polls.paused_until_ns[kind]);

		if (from_raw_ns > clock_raw_ns())
			*due_raw_ns = MIN(*due_raw_ns, from_raw_ns);
		else if (holder->listens != NULL &&
			 holder->listens(holder->ctx))
			wanted |= 1u << kind;
	}
	return wanted;
}

/* False: none is needed. */
static bool begin_poll(struct recall_listener *listener, unsigned int wanted)
{
	struct raftfs *fs = listener->fs;
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	const int index =
		recall_polls_next(&listener->polls, wanted, &call.request);

	if (index < 0)
		return false;
	/* Requests that wait for a lock go on in the next session. */
	if ((wanted & 1u << RECALL_LOCKS) && session_in_use(fs) == 0)
		(void)session_ensure(fs, session_deadline_ns(fs));
	call.deadline_ns = clock_raw_ns() + RECALL_POLL_LIMIT_NS;
	listener->group.calls[index] = call;
	channel_group_begin(&fs->shared->channel, &listener->group,
			    (unsigned int)index);
	return true;
}

static void end_poll(struct recall_listener *listener, int index)
{
	struct call *call = &listener->group.calls[index];
	const int64_t now_ns = clock_raw_ns();
	struct recall_notice notice;
	const enum recall_kind kind = recall_polls_ended(
		&listener->polls, index, call, now_ns, &notice);
	const struct recall_holder *holder = &listener->holders[kind];

	call_fini(call);
	if (notice.object == 0)
		return;
	listener->is_woken[kind] = false;
	listener->rests_until_raw_ns[kind] =
		now_ns + holder->heard(holder->ctx, &notice);
}

static int64_t turn(void *ctx)
{
	struct recall_listener *listener = ctx;
	int64_t due_raw_ns = INT64_MAX;

	if (begin_poll(listener, wanted_kinds(listener, &due_raw_ns)))
		return 0;
	const int64_t now_ns = clock_raw_ns();

	if (listener->group.begun == 0)
		return due_raw_ns == INT64_MAX ? -1
					       : MAX(due_raw_ns - now_ns, 0);
	const int index = channel_group_await(
		&listener->fs->shared->channel, &listener->group,
		MIN(due_raw_ns, now_ns + RECALL_POLL_LIMIT_NS));

	if (index >= 0)
		end_poll(listener, index);
	return 0;
}

void recall_listener_init(struct recall_listener *listener, struct raftfs *fs)
{
	*listener = (struct recall_listener){.fs = fs};
	pthread_cond_init(&listener->group.changed, NULL);
	recall_polls_init(&listener->polls);
	worker_thread_init(&listener->thread, turn, listener);
}

void recall_listener_wake(struct recall_listener *listener,
			  enum recall_kind kind)
{
	listener->is_woken[kind] = true;
	channel_group_wake(&listener->fs->shared->channel, &listener->group);
	CHECK(worker_thread_wake(&listener->thread) ||
	      listener->thread.stopping);
}

void recall_listener_stop(struct recall_listener *listener)
{
	struct channel *channel = &listener->fs->shared->channel;

	listener->thread.stopping = true;
	channel_group_wake(channel, &listener->group);
	worker_thread_stop(&listener->thread);
	channel_group_cancel(channel, &listener->group);
}
