/* Runs tasks from the world's queue, and gives them clocks, chance and a log.
 */
#include "tests/sim/daemon/task.h"

#include <errno.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "tests/sim/daemon/replace.h"

#define WAKE_NS (5 * NS_PER_US)

/* The payload of EVENT_TASK. Its `a` is the number of a wake-up, or 0. */
struct call {
	struct task *task; /* or NULL */
	void (*call)(void *ctx);
	void *ctx;
};

static struct task *current;

struct task *task_new(struct world *world, struct node *node,
		      struct process *process, const struct sim_clock *clock,
		      const char *name)
{
	struct task *task = malloc(sizeof(*task));

	CHECK(task);
	*task = (struct task){.world = world,
			      .node = node,
			      .process = process,
			      .clock = clock,
			      .wake_ns = INT64_MAX};
	snprintf(task->name, sizeof(task->name), "%s", name);
	task->loop = evloop_new(task);
	return task;
}

struct task *task_current(void)
{
	return current;
}

struct task *task_enter(struct task *task)
{
	struct task *before = current;

	current = task;
	return before;
}

int64_t task_raw_ns(const struct task *task)
{
	return clocks_raw(task->clock, task->world->now_ns);
}

/* A pause ends by an event of its own, which may come later in that instant. */
bool task_runs(const struct task *task)
{
	return !task->dead && task->process->paused_until_ns == 0;
}

static void post(struct world *world, int64_t after_ns, uint64_t wake_number,
		 struct call call)
{
	struct call *payload = malloc(sizeof(*payload));

	CHECK(payload);
	*payload = call;
	world_post(world, after_ns,
		   (struct event){.kind = EVENT_TASK,
				  .a = wake_number,
				  .payload = payload});
}

void task_post(struct task *task, int64_t after_ns, void (*call)(void *ctx),
	       void *ctx)
{
	post(task->world, after_ns, 0, (struct call){task, call, ctx});
}

void task_post_outside(struct world *world, int64_t after_ns,
		       void (*call)(void *ctx), void *ctx)
{
	post(world, after_ns, 0, (struct call){NULL, call, ctx});
}

static void iterate(void *ctx);

static void wake_at(struct task *task, int64_t at_ns)
{
	if (task->dead || task->wake_ns <= at_ns)
		return;
	task->wake_ns = at_ns;
	post(task->world, at_ns - task->world->now_ns, ++task->wake_number,
	     (struct call){task, iterate, task});
}

void task_wake(struct task *task)
{
	wake_at(task, task->world->now_ns + WAKE_NS);
}

static void iterate(void *ctx)
{
	struct task *task = ctx;
	const int64_t now_ns = task->world->now_ns;
	int64_t next_raw_ns;

	task->wake_ns = INT64_MAX;
	if (!evloop_iterate(task->loop, &next_raw_ns))
		task->exits(task);
	else if (next_raw_ns != INT64_MAX)
		wake_at(task, clocks_true_at(task->clock, now_ns, next_raw_ns) +
				      WAKE_NS);
}

void task_serve(struct world *world, struct event *event)
{
	const struct call call = *(struct call *)event->payload;
	struct task *task = call.task;

	(void)world;
	if (task &&
	    (task->dead || (event->a && event->a != task->wake_number))) {
		world_drop(event);
		return;
	}
	if (task && !task_runs(task)) {
		node_defer(task->process, event);
		return;
	}
	world_drop(event);
	struct task *before = task_enter(task);

	call.call(call.ctx);
	task_enter(before);
}

/* --- what the product asks of its process --- */

REPLACE(clock_raw_ns, read_raw_clock);
REPLACE(clock_monotonic_ns, read_monotonic_clock);
REPLACE(clock_slewed_boot_ns, read_boot_clock);
REPLACE(clock_slept_steady_ns, read_steady_time_slept);
REPLACE(clock_wall_ns, read_wall_clock);
REPLACE(clock_slept_ns, read_time_slept);
REPLACE(clock_slept_since, has_slept_since);
REPLACE(clock_suspended_ns, read_time_suspended);
REPLACE(clock_suspended_since, was_suspended_since);
REPLACE(clock_paused_ns, read_time_paused);
REPLACE(randombytes_buf, draw_bytes);
REPLACE(process_notify, skip_notification);
REPLACE(log_line, narrate_line);
REPLACE(log_errno, narrate_errno);

int64_t read_raw_clock(void)
{
	CHECK(current);
	return task_raw_ns(current);
}

int64_t read_monotonic_clock(void)
{
	CHECK(current);
	return clocks_slewed(current->clock, read_raw_clock());
}

int64_t read_boot_clock(void)
{
	return read_monotonic_clock() + read_steady_time_slept();
}

int64_t read_steady_time_slept(void)
{
	CHECK(current);
	return current->clock->slept_ns;
}

int64_t read_wall_clock(void)
{
	CHECK(current);
	return clocks_wall(current->clock, current->world->now_ns);
}

/* 0 would say that this machine cannot tell. */
int64_t read_time_slept(void)
{
	CHECK(current);
	return current->clock->slept_ns + 1;
}

bool has_slept_since(int64_t slept_ns)
{
	return read_time_slept() - slept_ns > CLOCK_SLEEP_UNSEEN_NS;
}

/* The simulated kernel counts all the time slept as a suspend. */
int64_t read_time_suspended(void)
{
	return read_time_slept();
}

bool was_suspended_since(int64_t suspended_ns)
{
	return has_slept_since(suspended_ns);
}

int64_t read_time_paused(void)
{
	return 0;
}

void draw_bytes(void *const bytes, const size_t count)
{
	CHECK(current);
	for (size_t i = 0; i < count; i++)
		((uint8_t *)bytes)[i] =
			(uint8_t)prng_next(&current->world->prng);
}

/* The supervisor's watchdog is not simulated. */
void skip_notification(const char *state)
{
	(void)state;
}

__attribute__((format(printf, 2, 0))) static void
narrate(const char *cause, const char *format, va_list args)
{
	const int saved_errno = errno;
	char text[256];

	if (!current || !current->world->options.tracing)
		return;
	vsnprintf(text, sizeof(text), format, args);
	world_trace(current->world, current->node ? current->node->id : 0,
		    "%s: %s%s%s", current->name, text, *cause ? ": " : "",
		    cause);
	errno = saved_errno;
}

void narrate_line(enum log_level level, const char *format, ...)
{
	va_list args;

	(void)level;
	va_start(args, format);
	narrate("", format, args);
	va_end(args);
}

void narrate_errno(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	narrate(strerror(errno), format, args);
	va_end(args);
}
