/* Keeps a poll open while the mount has a delegation, a lease or a lock. */
#include "tests/sim/client/listener.h"

#include <sys/param.h>

#define OTHER_KINDS_CHANCE 0.2

static int64_t raw_ns(const struct listener *listener)
{
	return port_raw_ns(listener->library->port);
}

static void turn(void *ctx);

static void on_answer(void *ctx, struct call *call)
{
	const struct listener_poll *slot = ctx;
	struct listener *listener = slot->listener;
	const int64_t now_ns = raw_ns(listener);
	struct recall_notice notice;
	const enum recall_kind kind = recall_polls_ended(
		&listener->polls, (int)(slot - listener->slots), call, now_ns,
		&notice);

	if (kind == listener->kind && notice.object != 0)
		listener->rests_until_raw_ns =
			now_ns + listener->heard(listener->ctx, &notice);
	const int64_t from_ns =
		MAX(listener->rests_until_raw_ns,
		    listener->polls.paused_until_ns[listener->kind]);

	if (from_ns > now_ns)
		library_after(listener->library, from_ns - now_ns, turn,
			      listener);
	turn(listener);
}

static void change_other_kinds(void *ctx)
{
	struct listener *listener = ctx;

	listener->other_kinds = (unsigned int)world_between(
		listener->library->world, 0, (1 << RECALL_KINDS) - 1);
	turn(listener);
}

static unsigned int wanted_kinds(struct listener *listener)
{
	const int64_t now_ns = raw_ns(listener);
	const unsigned int own = 1u << listener->kind;
	unsigned int wanted = listener->other_kinds & ~own;

	listener->is_awake = listener->listens(listener->ctx);
	if (!listener->is_awake)
		return 0;
	if (now_ns >= listener->rests_until_raw_ns)
		wanted |= own;
	for (unsigned int kind = 0; kind < RECALL_KINDS; kind++)
		if (now_ns < listener->polls.paused_until_ns[kind])
			wanted &= ~(1u << kind);
	return wanted;
}

static void begin_poll(struct listener *listener)
{
	struct library *library = listener->library;
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	const int index = recall_polls_next(&listener->polls,
					    wanted_kinds(listener), &request);

	if (index < 0)
		return;
	if (listener->polls.polls[index].kinds != 1u << listener->kind)
		world_cover(library->world, COVER_POLLS_COMBINED);
	struct call *call = library_call(library, request.op);

	call->request = request;
	call->deadline_ns = raw_ns(listener) + RECALL_POLL_LIMIT_NS;
	library_run(call, on_answer, &listener->slots[index]);
	if (world_chance(library->world, OTHER_KINDS_CHANCE))
		library_after(library,
			      world_between(library->world, 0, NS_PER_SEC),
			      change_other_kinds, listener);
}

static void on_opened(void *ctx)
{
	struct listener *listener = ctx;

	listener->is_opening = false;
	begin_poll(listener);
}

/* Requests that wait for a lock go on in the next session. */
static void turn(void *ctx)
{
	struct listener *listener = ctx;
	struct library *library = listener->library;

	if (listener->is_opening)
		return;
	listener->is_opening = listener->kind == RECALL_LOCKS &&
			       library->inflight.session.id == 0 &&
			       (wanted_kinds(listener) & 1u << RECALL_LOCKS);
	if (listener->is_opening)
		library_open(library,
			     raw_ns(listener) + library->options.timeout_ns,
			     &listener->open_err, on_opened, listener);
	else
		begin_poll(listener);
}

void listener_reset(struct listener *listener)
{
	recall_polls_init(&listener->polls);
	for (size_t i = 0; i < RECALL_POLLS_MAX; i++)
		listener->slots[i].listener = listener;
	listener->rests_until_raw_ns = 0;
	listener->is_awake = listener->is_opening = false;
}

/* The turn comes later, so it also ends a rest that begins in this event. */
static void on_woken(void *ctx)
{
	struct listener *listener = ctx;

	listener->rests_until_raw_ns = 0;
	turn(listener);
}

void listener_wake(struct listener *listener)
{
	listener->is_awake = true;
	library_after(listener->library, 0, on_woken, listener);
}

bool listener_is_awake(const struct listener *listener)
{
	return listener->is_awake;
}
