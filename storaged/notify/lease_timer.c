/* Notes at each tick how far the log is applied, while any lease is recalled.
 */
#include "storaged/notify/lease_timer.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/session/leases.h"
#include "storaged/core/session/session_record.h"
#include "storaged/log/submit.h"
#include "storaged/disk/state.h"

#define TICK_SEC 0.025
#define NOTES	 96u /* they span LEASES_BREAK_NS, also if ticks are slewed */

struct lease_timer {
	struct lease_timer_deps deps;
	struct ev_timer tick;
	bool breaking;
	struct note {
		uint64_t index;
		int64_t raw_ns;
	} notes[NOTES]; /* a ring */
	uint64_t note_count;
};

/* 0: none, or the state cannot be read. */
static uint64_t oldest_recall(struct state *state)
{
	struct kv kv;

	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return 0;
	const uint64_t index = leases_oldest_recall(&kv);

	state_end_read(state, &kv);
	return index;
}

/* The log index that was applied LEASES_BREAK_NS ago; 0: not known. */
static uint64_t overdue_index(const struct lease_timer *timer, int64_t now_ns)
{
	uint64_t index = 0;

	for (size_t i = 0; i < NOTES; i++)
		if (timer->notes[i].index > index &&
		    now_ns - timer->notes[i].raw_ns >= LEASES_BREAK_NS)
			index = timer->notes[i].index;
	return index;
}

static void log_overdue(struct state *state, uint64_t index)
{
	struct hold lease = {.number = 0};
	struct session session;
	struct kv kv;

	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	while (leases_next_overdue(&kv, index, &lease))
		if (sessions_load(&kv, lease.session, &session) == RFS_ERR_OK)
			log_notice("breaking the lease of session %" PRIu64
				   " (%.*s, opened at node %" PRIu32
				   "): its mount does not answer a recall",
				   lease.session, (int)session.label_bytes,
				   (const char *)session.label, session.node);
		else
			log_notice("breaking the lease of session %" PRIu64
				   ", which has ended without returning it",
				   lease.session);
	state_end_read(state, &kv);
}

static void on_broken(void *ctx, enum rfs_err err,
		      const struct machine_result *result)
{
	struct lease_timer *timer = ctx;

	if (err == RFS_ERR_OK)
		timer->deps.counters->leases_broken += result->value;
	timer->breaking = false;
}

static void on_tick(struct ev_loop *loop, struct ev_timer *tick, int events)
{
	struct lease_timer *timer = tick->data;
	const struct lease_timer_deps *deps = &timer->deps;
	const uint64_t oldest = oldest_recall(deps->state);
	const int64_t now_ns = clock_raw_ns();
	const uint64_t overdue = overdue_index(timer, now_ns);
	struct command command = {.op = COMMAND_LEASE_BREAK};

	(void)events;
	if (oldest == 0) {
		ev_timer_stop(loop, tick);
		return;
	}
	timer->notes[timer->note_count++ % NOTES] =
		(struct note){state_applied(deps->state), now_ns};
	if (timer->breaking || oldest > overdue ||
	    runtime_leader(deps->rt, NULL) != runtime_self(deps->rt))
		return;
	timer->breaking = true;
	log_overdue(deps->state, overdue);
	command_set_log_index(&command, overdue);
	submit_command(deps->submit, &command, on_broken, timer);
}

void lease_timer_wake(struct lease_timer *timer)
{
	if (!ev_is_active(&timer->tick))
		ev_timer_again(timer->deps.rt->loop, &timer->tick);
}

struct lease_timer *lease_timer_new(const struct lease_timer_deps *deps)
{
	struct lease_timer *timer = calloc(1, sizeof(*timer));

	if (timer == NULL)
		return NULL;
	timer->deps = *deps;
	ev_timer_init(&timer->tick, on_tick, TICK_SEC, TICK_SEC);
	timer->tick.data = timer;
	return timer;
}

void lease_timer_free(struct lease_timer *timer)
{
	if (timer != NULL)
		ev_timer_stop(timer->deps.rt->loop, &timer->tick);
	free(timer);
}
