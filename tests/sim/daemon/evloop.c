/* The functions of libev that the product calls, on small sorted arrays. */
#include "tests/sim/daemon/evloop.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/units.h"
#include "tests/sim/daemon/replace.h"
#include "tests/sim/daemon/task.h"
#include "tests/sim/daemon/wire.h"

/* Watchers by ascending key; equal keys in the order of their arrival. */
struct row {
	struct slot {
		ev_watcher *watcher;
		int64_t key; /* timers: when, raw; pending ones: priority */
		int events;  /* pending ones */
	} *slots;
	uint32_t count, capacity;
};

struct ev_loop {
	struct task *task;
	struct row timers, ios, prepares, checks, idles;
	struct row pending; /* the last one is called first */
	bool iterating;
	bool broken;
};

struct ev_loop *evloop_new(struct task *task)
{
	struct ev_loop *loop = calloc(1, sizeof(*loop));

	CHECK(loop);
	loop->task = task;
	return loop;
}

struct task *evloop_task(const struct ev_loop *loop)
{
	return loop->task;
}

static void insert(struct ev_loop *loop, struct row *row, struct slot slot)
{
	uint32_t at = row->count++;

	if (row->count > row->capacity) {
		row->capacity = row->capacity * 2 + 16;
		row->slots = realloc(row->slots, row->capacity * sizeof(slot));
		CHECK(row->slots);
	}
	for (; at > 0 && row->slots[at - 1].key > slot.key; at--)
		row->slots[at] = row->slots[at - 1];
	row->slots[at] = slot;
	if (!loop->iterating)
		task_wake(loop->task);
}

static struct slot take(struct row *row, const ev_watcher *watcher)
{
	uint32_t at = 0;

	while (at < row->count && row->slots[at].watcher != watcher)
		at++;
	CHECK(at < row->count);
	const struct slot slot = row->slots[at];

	memmove(row->slots + at, row->slots + at + 1,
		(--row->count - at) * sizeof(slot));
	return slot;
}

static void start(struct ev_loop *loop, struct row *row, void *any, int64_t key)
{
	ev_watcher *watcher = any;

	if (watcher->active)
		return;
	watcher->active = 1;
	insert(loop, row, (struct slot){watcher, key, 0});
}

/* Returns its key; 0 if it was not active. */
static int64_t stop(struct ev_loop *loop, struct row *row, void *any)
{
	ev_watcher *watcher = any;

	if (watcher->pending)
		take(&loop->pending, watcher);
	watcher->pending = 0;
	if (!watcher->active)
		return 0;
	watcher->active = 0;
	return take(row, watcher).key;
}

REPLACE(ev_feed_event, feed_event);
REPLACE(ev_break, break_loop);
REPLACE(ev_now, loop_time);
REPLACE(ev_timer_start, start_timer);
REPLACE(ev_timer_stop, stop_timer);
REPLACE(ev_timer_again, restart_timer);
REPLACE(ev_io_start, start_io);
REPLACE(ev_io_stop, stop_io);
REPLACE(ev_prepare_start, start_prepare);
REPLACE(ev_prepare_stop, stop_prepare);
REPLACE(ev_check_start, start_check);
REPLACE(ev_check_stop, stop_check);
REPLACE(ev_idle_start, start_idle);
REPLACE(ev_idle_stop, stop_idle);

void feed_event(struct ev_loop *loop, void *any, int events)
{
	ev_watcher *watcher = any;

	if (watcher->pending)
		events |= take(&loop->pending, watcher).events;
	watcher->pending = 1;
	insert(loop, &loop->pending,
	       (struct slot){watcher, watcher->priority, events});
}

void break_loop(struct ev_loop *loop, int how)
{
	(void)how;
	loop->broken = true;
	task_wake(loop->task);
}

/* libev counts on CLOCK_MONOTONIC. */
static double slewed_s(const struct ev_loop *loop, int64_t raw_ns)
{
	return (double)clocks_slewed(loop->task->clock, raw_ns) / 1e9;
}

static int64_t timer_raw_ns(const struct ev_loop *loop, double seconds)
{
	return clocks_timer_ns(loop->task->clock, llround(seconds * 1e9));
}

ev_tstamp loop_time(struct ev_loop *loop)
{
	return slewed_s(loop, task_raw_ns(loop->task));
}

/* As in libev, `at` of a timer that is not active is the time that is left. */
void start_timer(struct ev_loop *loop, ev_timer *timer)
{
	start(loop, &loop->timers, timer,
	      units_add_sat(task_raw_ns(loop->task),
			    timer_raw_ns(loop, timer->at)));
}

void stop_timer(struct ev_loop *loop, ev_timer *timer)
{
	const bool was_active = timer->active;
	const int64_t due_raw_ns = stop(loop, &loop->timers, timer);

	if (was_active)
		timer->at =
			slewed_s(loop, due_raw_ns - task_raw_ns(loop->task));
}

void restart_timer(struct ev_loop *loop, ev_timer *timer)
{
	stop_timer(loop, timer);
	if (timer->repeat <= 0)
		return;
	timer->at = timer->repeat;
	start_timer(loop, timer);
}

void start_io(struct ev_loop *loop, ev_io *io)
{
	start(loop, &loop->ios, io, 0);
}

void stop_io(struct ev_loop *loop, ev_io *io)
{
	stop(loop, &loop->ios, io);
}

void start_prepare(struct ev_loop *loop, ev_prepare *prepare)
{
	start(loop, &loop->prepares, prepare, 0);
}

void stop_prepare(struct ev_loop *loop, ev_prepare *prepare)
{
	stop(loop, &loop->prepares, prepare);
}

void start_check(struct ev_loop *loop, ev_check *check)
{
	start(loop, &loop->checks, check, 0);
}

void stop_check(struct ev_loop *loop, ev_check *check)
{
	stop(loop, &loop->checks, check);
}

void start_idle(struct ev_loop *loop, ev_idle *idle)
{
	start(loop, &loop->idles, idle, 0);
}

void stop_idle(struct ev_loop *loop, ev_idle *idle)
{
	stop(loop, &loop->idles, idle);
}

/* --- an iteration --- */

static int ready_events(const struct slot *slot)
{
	const ev_io *io = (const ev_io *)slot->watcher;

	return wire_poll(io->fd) & io->events;
}

/* The kernel reports sockets in an order of its own: any one may be first. */
static void feed_ios(struct ev_loop *loop)
{
	const uint32_t count = loop->ios.count;
	const uint64_t first = loop->task->wake_number;

	for (uint32_t i = 0; i < count; i++) {
		const struct slot *slot = &loop->ios.slots[(first + i) % count];
		const int events = ready_events(slot);

		if (events)
			feed_event(loop, slot->watcher, events);
	}
}

/* The latest is fed first, so that the earliest is called first. */
static void feed_timers(struct ev_loop *loop)
{
	const int64_t now_ns = task_raw_ns(loop->task);
	uint32_t due = 0;

	while (due < loop->timers.count &&
	       loop->timers.slots[due].key <= now_ns)
		due++;
	while (due-- > 0) {
		ev_timer *timer = (ev_timer *)loop->timers.slots[due].watcher;
		const int64_t next_ns = loop->timers.slots[due].key +
					timer_raw_ns(loop, timer->repeat);

		stop_timer(loop, timer);
		if (timer->repeat > 0)
			start(loop, &loop->timers, timer,
			      next_ns > now_ns ? next_ns : now_ns + 1);
		feed_event(loop, timer, EV_TIMER);
	}
}

/* An idle watcher waits for all events of its priority or a higher one. */
static void feed_idles(struct ev_loop *loop)
{
	const struct row *pending = &loop->pending;
	const int64_t busy = pending->count > 0
				     ? pending->slots[pending->count - 1].key
				     : EV_MINPRI - 1;

	for (uint32_t i = 0; i < loop->idles.count; i++)
		if (loop->idles.slots[i].watcher->priority > busy)
			feed_event(loop, loop->idles.slots[i].watcher, EV_IDLE);
}

static void feed_all(struct ev_loop *loop, const struct row *row, int events)
{
	for (uint32_t i = 0; i < row->count; i++)
		feed_event(loop, row->slots[i].watcher, events);
}

/* A callback may freeze or kill its own task. */
static void call_pending(struct ev_loop *loop)
{
	while (loop->pending.count > 0 && task_runs(loop->task)) {
		const struct slot slot =
			loop->pending.slots[--loop->pending.count];

		slot.watcher->pending = 0;
		slot.watcher->cb(loop, slot.watcher, slot.events);
	}
}

static int64_t next_work_raw_ns(const struct ev_loop *loop)
{
	bool busy = loop->pending.count > 0 || loop->idles.count > 0;

	for (uint32_t i = 0; i < loop->ios.count; i++)
		busy |= ready_events(&loop->ios.slots[i]) != 0;
	if (busy)
		return task_raw_ns(loop->task);
	return loop->timers.count > 0 ? loop->timers.slots[0].key : INT64_MAX;
}

bool evloop_iterate(struct ev_loop *loop, int64_t *next_raw_ns)
{
	loop->iterating = true;
	if (!loop->broken) {
		feed_ios(loop);
		feed_timers(loop);
		feed_idles(loop);
		feed_all(loop, &loop->checks, EV_CHECK);
		call_pending(loop);
	}
	if (!loop->broken) {
		feed_all(loop, &loop->prepares, EV_PREPARE);
		call_pending(loop);
	}
	loop->iterating = false;
	*next_raw_ns = loop->task->dead ? INT64_MAX : next_work_raw_ns(loop);
	return !loop->broken;
}
