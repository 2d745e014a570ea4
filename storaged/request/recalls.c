/* Proposes recalls for reads, one at a time, and the records of their waits. */
#include "storaged/request/recalls.h"

#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/session/guards.h"
#include "storaged/log/submit.h"
#include "storaged/disk/state.h"
#include "storaged/peer/cluster.h"
#include "storaged/request/request.h"

#define AGAIN_NS NS_PER_SEC

/* A wait gets its first log entry after NOTE_AFTER_NS, and then one in each
 * NOTE_AGAIN_NS. A node proposes at most one such entry in NOTE_GAP_NS. */
#define NOTE_AFTER_NS NS_PER_SEC
#define NOTE_AGAIN_NS (2 * NS_PER_SEC)
#define NOTE_GAP_NS   (100 * NS_PER_MS)
#define WAITERS_MAX   64u /* `raftfs locks` does not show further ones */

/* A read waits here for its turn for at most TURN_WAIT_NS, because it occupies
 * a thread of its client. */
#define TURN_WAIT_NS  (200 * NS_PER_MS)
#define TURN_LOOK_SEC 0.05
#define READERS_MAX   64u

struct turn_reader {
	struct request *request;
	void (*again)(struct request *request);
};

struct waiter {
	uint64_t session;
	uint64_t ino;
	int64_t seen_raw_ns; /* its last attempt; 0 if the slot was never used
			      */
	int64_t due_raw_ns;  /* its next log entry */
};

struct recalls {
	struct recalls_deps deps;
	bool asking;
	/* When this node last proposed HOLD_RECALL, and RECALL_TO_READ. */
	int64_t asked_raw_ns, turn_asked_raw_ns;
	struct turn_reader readers[READERS_MAX];
	size_t reader_count;
	struct ev_timer look; /* runs while there are readers */
	bool has_stopped;
	/* Most of the time there are no holds, and a look costs nothing. */
	uint64_t looked_index;
	bool any;
	struct waiter waiters[WAITERS_MAX];
	struct submit_once noting;
	int64_t noted_raw_ns;
};

static void on_recalled(void *ctx, enum rfs_err err,
			const struct machine_result *result)
{
	struct recalls *recalls = ctx;

	(void)result;
	recalls->asking = false;
	/* Some readers may wait for another delegation, and could not ask. */
	if (err == RFS_ERR_OK)
		recalls_wake(recalls);
}

/* Again and again: that ends the hold of a client that does not answer. */
static void recall(struct recalls *recalls, enum command_op op, uint64_t ino,
		   bool recalled)
{
	const int64_t now_ns = clock_raw_ns();
	const struct command command = {.op = op, .target = ino};
	int64_t *asked_raw_ns = op == COMMAND_HOLD_RECALL
					? &recalls->asked_raw_ns
					: &recalls->turn_asked_raw_ns;

	if (recalls->asking || (recalled && now_ns - *asked_raw_ns < AGAIN_NS))
		return;
	*asked_raw_ns = now_ns;
	recalls->asking = true;
	submit_command(recalls->deps.submit, &command, on_recalled, recalls);
}

static bool find_obstacle(struct recalls *recalls, struct kv *kv,
			  const struct delegations_ask *ask,
			  struct delegations_obstacle *found)
{
	uint64_t index = state_applied(recalls->deps.state);

	if (recalls->looked_index != index) {
		recalls->any =
			delegations_any(kv) ||
			guards_in_way(kv, 0,
				      &(struct hold_run){0, UINT64_MAX - 1});
		recalls->looked_index = index;
	}
	return recalls->any && delegations_find(kv, ask, found);
}

bool recalls_in_way(struct recalls *recalls, struct kv *kv,
		    const struct delegations_ask *ask,
		    struct delegations_obstacle *found)
{
	if (!find_obstacle(recalls, kv, ask, found))
		return false;
	found->may_show = false;
	if (!found->has_lapsed)
		recall(recalls, COMMAND_HOLD_RECALL, found->ino,
		       found->is_recalled);
	return true;
}

/* --- turns of readers --- */

bool recalls_ask_turn(struct recalls *recalls, struct kv *kv,
		      const struct delegations_ask *ask,
		      struct delegations_obstacle *found)
{
	if (!find_obstacle(recalls, kv, ask, found))
		return false;
	if (!found->may_show ||
	    cluster_version(recalls->deps.cluster) < COMMAND_VERSION_SHARING)
		return recalls_in_way(recalls, kv, ask, found);
	recall(recalls, COMMAND_RECALL_TO_READ, found->ino,
	       found->is_turn_asked);
	return true;
}

static void look_after(struct recalls *recalls, ev_tstamp sec)
{
	ev_timer_stop(recalls->deps.rt->loop, &recalls->look);
	ev_timer_set(&recalls->look, sec, 0.);
	ev_timer_start(recalls->deps.rt->loop, &recalls->look);
}

bool recalls_await_turn(struct recalls *recalls, struct request *request,
			void (*again)(struct request *request))
{
	const int64_t now_ns = clock_raw_ns();

	if (request->waits_since_raw_ns == 0)
		request->waits_since_raw_ns = now_ns;
	if (recalls->has_stopped || recalls->reader_count == READERS_MAX ||
	    now_ns - request->waits_since_raw_ns >= TURN_WAIT_NS)
		return false;
	if (recalls->reader_count == 0)
		look_after(recalls, TURN_LOOK_SEC);
	recalls->readers[recalls->reader_count++] =
		(struct turn_reader){request, again};
	return true;
}

void recalls_wake(struct recalls *recalls)
{
	if (recalls->reader_count > 0)
		look_after(recalls, 0.);
}

/* A reader may begin to wait again from inside its callback. */
static void on_look(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct recalls *recalls = timer->data;
	const size_t count = recalls->reader_count;
	struct turn_reader readers[READERS_MAX];

	(void)loop;
	(void)events;
	memcpy(readers, recalls->readers, count * sizeof(*readers));
	recalls->reader_count = 0;
	for (size_t i = 0; i < count; i++)
		readers[i].again(readers[i].request);
}

void recalls_stop(struct recalls *recalls)
{
	if (recalls == NULL)
		return;
	recalls->has_stopped = true;
	ev_timer_stop(recalls->deps.rt->loop, &recalls->look);
	while (recalls->reader_count > 0)
		request_fail(recalls->readers[--recalls->reader_count].request,
			     RFS_ERR_CLOSED, NULL);
}

/* --- long waits --- */

/* Returns NULL if the table is full. */
static struct waiter *find_waiter(struct recalls *recalls, uint64_t session,
				  uint64_t ino, int64_t now_ns)
{
	struct waiter *unused = NULL;

	for (size_t i = 0; i < WAITERS_MAX; i++) {
		struct waiter *waiter = &recalls->waiters[i];

		if (waiter->seen_raw_ns == 0 ||
		    now_ns - waiter->seen_raw_ns > GUARDS_WAITER_SILENCE_NS)
			unused = waiter;
		else if (waiter->session == session && waiter->ino == ino)
			return waiter;
	}
	if (unused != NULL)
		*unused = (struct waiter){.session = session,
					  .ino = ino,
					  .due_raw_ns = now_ns + NOTE_AFTER_NS};
	return unused;
}

void recalls_note_waiter(struct recalls *recalls, uint64_t session,
			 uint64_t ino)
{
	const int64_t now_ns = clock_raw_ns();
	const struct command command = {
		.op = COMMAND_AWAIT_HOLDER, .session = session, .target = ino};

	if (session == 0 ||
	    cluster_version(recalls->deps.cluster) < COMMAND_VERSION_READERS)
		return;
	struct waiter *waiter = find_waiter(recalls, session, ino, now_ns);

	if (waiter == NULL)
		return;
	waiter->seen_raw_ns = now_ns;
	if (now_ns < waiter->due_raw_ns ||
	    now_ns - recalls->noted_raw_ns < NOTE_GAP_NS ||
	    !submit_once(recalls->deps.submit, &recalls->noting, &command))
		return;
	recalls->noted_raw_ns = now_ns;
	waiter->due_raw_ns = now_ns + NOTE_AGAIN_NS;
}

bool recalls_older(struct recalls *recalls, struct kv *kv, uint64_t index)
{
	const bool any = delegations_older(kv, index);

	if (any)
		recall(recalls, COMMAND_HOLD_RECALL, 0, true);
	return any;
}

struct recalls *recalls_new(const struct recalls_deps *deps)
{
	struct recalls *recalls = calloc(1, sizeof(*recalls));

	if (recalls == NULL)
		return NULL;
	recalls->deps = *deps;
	ev_timer_init(&recalls->look, on_look, 0., 0.);
	recalls->look.data = recalls;
	return recalls;
}

void recalls_free(struct recalls *recalls)
{
	free(recalls);
}
