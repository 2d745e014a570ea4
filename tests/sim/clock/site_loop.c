/* The functions of libev that a host's daemons call. They share one loop. */
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "tests/sim/clock/site_parts.h"

#define TIMERS_MAX 64u
#define IOS_MAX	   16u
/* timesyncd looks at its pages 50 times a second, which would take too long. */
#define LOOK_NS (250 * NS_PER_MS)

struct ev_loop {
	struct slot {
		ev_timer *timer;
		int64_t due_ns; /* raw */
	} timers[TIMERS_MAX];
	uint32_t timer_count;
	ev_io *ios[IOS_MAX];
};

REPLACE(ev_loop_new, site_open_loop);
REPLACE(ev_loop_destroy, site_close_loop);
REPLACE(ev_now_update, site_update_loop);
REPLACE(ev_check_start, site_start_check);
REPLACE(ev_feed_event, site_feed_timer);
REPLACE(ev_timer_start, site_start_timer);
REPLACE(ev_timer_stop, site_stop_timer);
REPLACE(ev_timer_again, site_restart_timer);
REPLACE(ev_io_start, site_start_io);
REPLACE(ev_io_stop, site_stop_io);

struct ev_loop *site_loop_new(void)
{
	struct ev_loop *loop = calloc(1, sizeof(*loop));

	CHECK(loop != NULL);
	return loop;
}

struct ev_loop *site_open_loop(unsigned flags)
{
	(void)flags;
	return site_running->loop;
}

void site_close_loop(struct ev_loop *loop)
{
	(void)loop;
}

void site_update_loop(struct ev_loop *loop)
{
	(void)loop;
}

/* timesyncd's only check watcher waits for signals. */
void site_start_check(struct ev_loop *loop, ev_check *check)
{
	(void)loop;
	(void)check;
}

void site_stop_timer(struct ev_loop *loop, ev_timer *timer)
{
	for (uint32_t i = 0; timer->active; i++) {
		CHECK(i < loop->timer_count);
		if (loop->timers[i].timer != timer)
			continue;
		loop->timers[i] = loop->timers[--loop->timer_count];
		timer->active = 0;
	}
}

static void arm(struct ev_loop *loop, ev_timer *timer, double after_s)
{
	const int64_t after_ns = timer == &site_running->daemon->look
					 ? LOOK_NS
					 : llround(ceil(after_s * 1e9));

	site_stop_timer(loop, timer);
	CHECK(loop->timer_count < TIMERS_MAX);
	loop->timers[loop->timer_count++] =
		(struct slot){timer, site_running->raw_ns + after_ns};
	timer->active = 1;
}

void site_feed_timer(struct ev_loop *loop, void *watcher, int events)
{
	CHECK(events == EV_TIMER);
	arm(loop, watcher, 0);
}

void site_start_timer(struct ev_loop *loop, ev_timer *timer)
{
	if (!timer->active)
		arm(loop, timer, timer->at);
}

void site_restart_timer(struct ev_loop *loop, ev_timer *timer)
{
	if (timer->repeat > 0)
		arm(loop, timer, timer->repeat);
	else
		site_stop_timer(loop, timer);
}

static ev_io **place_of(struct ev_loop *loop, const ev_io *io)
{
	uint32_t i = 0;

	while (i < IOS_MAX && loop->ios[i] != io)
		i++;
	CHECK(i < IOS_MAX);
	return &loop->ios[i];
}

void site_start_io(struct ev_loop *loop, ev_io *io)
{
	if (!io->active)
		*place_of(loop, NULL) = io;
	io->active = 1;
}

void site_stop_io(struct ev_loop *loop, ev_io *io)
{
	if (io->active)
		*place_of(loop, io) = NULL;
	io->active = 0;
}

void site_loop_readable(struct site_host *host, int fd)
{
	site_running = host;
	for (uint32_t i = 0; i < IOS_MAX && !site_is_paused(host); i++) {
		ev_io *io = host->loop->ios[i];

		if (io != NULL && io->fd == fd)
			io->cb(host->loop, io, EV_READ);
	}
}

int64_t site_loop_due_ns(const struct ev_loop *loop)
{
	int64_t due_ns = INT64_MAX;

	for (uint32_t i = 0; i < loop->timer_count; i++)
		due_ns = MIN(due_ns, loop->timers[i].due_ns);
	return due_ns;
}

void site_loop_run_timers(struct site_host *host)
{
	struct ev_loop *loop = host->loop;

	for (uint32_t i = 0; i < loop->timer_count; i++) {
		ev_timer *timer = loop->timers[i].timer;

		if (loop->timers[i].due_ns > host->raw_ns)
			continue;
		site_running = host;
		site_restart_timer(loop, timer);
		timer->cb(loop, timer, EV_TIMER);
	}
}
