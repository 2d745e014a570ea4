/* One child's life, as a table of state x event.
 *
 *	         START        READY=1
 *	  DOWN --------> STARTING -------> READY
 *	   ^    start()   ^  | |   ready()  | |
 *	   |              |  | |  EXIT      | |  TICK, no heartbeat
 *	   |  TICK wake() |  | +------+-----+ +--------> ABORTING
 *	   |              |  |        | crashed()  hung()   | TICK kill()
 *	   |           BACKOFF <------+<--------------------+ EXIT
 *	   |   RESUME     ^           |                       crashed()
 *	   |   retry()    |           | died restarts_max times
 *	   |              +-- HELD <--+ in restarts_window
 *	   |
 *	   +--- STOPPING <--- STOP, from any state with a process: stop()
 *	   gone()  | TICK     and from BACKOFF or HELD straight to DOWN: drop()
 *	           +-> kill()
 *
 * crashed() restarts at once, without BACKOFF, what had been ready for longer
 * than settled_ns. The watchdog runs from READY=1 or the first heartbeat on:
 * a child that recovers for minutes before it is ready is not hung.
 * supervise_look() moves the watchdog's deadline.
 */
#include "supervisor/core/supervise.h"

#include <string.h>

#include "common/check.h"
#include "supervisor/core/running.h"

#define NEVER INT64_MAX
/* Daemons send a heartbeat each second. */
#define LATE_NS (1500 * NS_PER_MS)

void supervise_init(struct supervise *child,
		    const struct supervise_policy *policy, uint64_t seed)
{
	CHECK(policy->restarts_max > 0);
	CHECK(policy->restarts_max <= SUPERVISE_RESTARTS_MAX);
	memset(child, 0, sizeof(*child));
	child->policy = policy;
	child->deadline_ns = NEVER;
	child->ready_ns = INT64_MIN;
	prng_seed(&child->prng, seed);
}

static unsigned int move(struct supervise *child, enum supervise_state to,
			 int64_t deadline_ns, unsigned int effects)
{
	child->state = to;
	child->deadline_ns = deadline_ns;
	return effects;
}

static unsigned int start(struct supervise *child, int64_t mono_ns)
{
	(void)mono_ns;
	child->ready_ns = INT64_MIN;
	return move(child, SUPERVISE_STARTING, NEVER, SUPERVISE_DO_SPAWN);
}

static unsigned int restart(struct supervise *child, int64_t mono_ns)
{
	child->restarts_ns[child->restart_count % SUPERVISE_RESTARTS_MAX] =
		mono_ns;
	child->restart_count++;
	return start(child, mono_ns);
}

/* Watchdog: the next sign of life is due by then. */
static unsigned int beat(struct supervise *child, int64_t mono_ns)
{
	int64_t watchdog_ns = child->policy->watchdog_ns;

	child->beat_ns = mono_ns;
	child->looked_ns = mono_ns;
	child->silent_cpu_ns = -1;
	child->silence = SUPERVISE_BLOCKED;
	child->deadline_ns =
		watchdog_ns > 0 ? units_add_sat(mono_ns, watchdog_ns) : NEVER;
	return 0;
}

static unsigned int ready(struct supervise *child, int64_t mono_ns)
{
	child->ready_ns = mono_ns;
	child->state = SUPERVISE_READY;
	return beat(child, mono_ns);
}

static unsigned int hung(struct supervise *child, int64_t mono_ns)
{
	return move(child, SUPERVISE_ABORTING,
		    units_add_sat(mono_ns, child->policy->stop_timeout_ns),
		    SUPERVISE_DO_ABORT);
}

/* Counts the times of a ring that lie in the window that ends now. *first_ns
 * becomes the earliest of them. */
static uint32_t count_recent(const int64_t ring[SUPERVISE_RESTARTS_MAX],
			     uint32_t count, int64_t window_ns, int64_t mono_ns,
			     int64_t *first_ns)
{
	uint32_t recent = 0;

	*first_ns = mono_ns;
	for (uint32_t i = 0; i < count && i < SUPERVISE_RESTARTS_MAX; i++) {
		if (mono_ns - ring[i] >= window_ns)
			continue;
		recent++;
		if (ring[i] < *first_ns)
			*first_ns = ring[i];
	}
	return recent;
}

/* first * 2^early_deaths up to max, then a quarter more or less, so that
 * nodes that fell together do not rise together for ever. */
static int64_t backoff_ns(struct supervise *child)
{
	const struct supervise_policy *policy = child->policy;
	int64_t delay_ns = policy->backoff_first_ns;

	for (uint32_t i = 0;
	     i < child->early_deaths && delay_ns < policy->backoff_max_ns; i++)
		delay_ns *= 2;
	if (delay_ns > policy->backoff_max_ns)
		delay_ns = policy->backoff_max_ns;
	return delay_ns - delay_ns / 4 +
	       (int64_t)prng_below(&child->prng, (uint64_t)delay_ns / 2 + 1);
}

static bool was_settled(const struct supervise *child, int64_t mono_ns)
{
	return child->ready_ns != INT64_MIN &&
	       mono_ns - child->ready_ns > child->policy->settled_ns;
}

static unsigned int crashed(struct supervise *child, int64_t mono_ns)
{
	int64_t delay_ns, first_ns;

	if (child->policy->stopping)
		return move(child, SUPERVISE_DOWN, NEVER, 0);
	if (count_recent(child->restarts_ns, child->restart_count,
			 child->policy->restarts_window_ns, mono_ns,
			 &first_ns) >= child->policy->restarts_max)
		return move(child, SUPERVISE_HELD, NEVER, 0);
	if (was_settled(child, mono_ns)) {
		child->early_deaths = 0;
		return restart(child, mono_ns);
	}
	delay_ns = backoff_ns(child);
	child->early_deaths++;
	return move(child, SUPERVISE_BACKOFF, units_add_sat(mono_ns, delay_ns),
		    0);
}

/* An operator repaired something: the past no longer counts. */
static unsigned int retry(struct supervise *child, int64_t mono_ns)
{
	child->early_deaths = 0;
	for (int i = 0; i < SUPERVISE_RESTARTS_MAX; i++)
		child->restarts_ns[i] = INT64_MIN / 2;
	return restart(child, mono_ns);
}

static unsigned int stop(struct supervise *child, int64_t mono_ns)
{
	return move(child, SUPERVISE_STOPPING,
		    units_add_sat(mono_ns, child->policy->stop_timeout_ns),
		    SUPERVISE_DO_TERM);
}

/* SIGKILL cannot be refused; its exit follows. */
static unsigned int kill_it(struct supervise *child, int64_t mono_ns)
{
	(void)mono_ns;
	child->deadline_ns = NEVER;
	return SUPERVISE_DO_KILL;
}

static unsigned int drop(struct supervise *child, int64_t mono_ns)
{
	(void)mono_ns;
	return move(child, SUPERVISE_DOWN, NEVER, 0);
}

typedef unsigned int step(struct supervise *child, int64_t mono_ns);

/* Rows: states. An empty field: the event means nothing there. TICK fields
 * are called only once the deadline has passed. */
/* clang-format off */
static step *const table[SUPERVISE_STATES][SUPERVISE_EVENTS] = {
	/*                      START  SAID_READY HEARTBEAT EXIT     TICK
	 *                      STOP   RESUME                                */
	[SUPERVISE_DOWN] =     { start, NULL,      NULL,     NULL,    NULL,
				 NULL,  NULL },
	[SUPERVISE_STARTING] = { NULL,  ready,     beat,     crashed, hung,
				 stop,  NULL },
	[SUPERVISE_READY] =    { NULL,  beat,      beat,     crashed, hung,
				 stop,  NULL },
	[SUPERVISE_ABORTING] = { NULL,  NULL,      NULL,     crashed, kill_it,
				 stop,  NULL },
	[SUPERVISE_BACKOFF] =  { NULL,  NULL,      NULL,     NULL,    restart,
				 drop,  retry },
	[SUPERVISE_HELD] =     { NULL,  NULL,      NULL,     NULL,    NULL,
				 drop,  retry },
	[SUPERVISE_STOPPING] = { NULL,  NULL,      NULL,     drop,    kill_it,
				 NULL,  NULL },
};
/* clang-format on */

unsigned int supervise_step(struct supervise *child, enum supervise_event event,
			    int64_t mono_ns)
{
	step *act;

	CHECK(child->state < SUPERVISE_STATES);
	CHECK(event < SUPERVISE_EVENTS);
	if (event == SUPERVISE_EV_TICK && mono_ns < child->deadline_ns)
		return 0;
	if (event == SUPERVISE_EV_RESUME) {
		child->failure_count = 0;
		child->series_count = 0;
	}
	act = table[child->state][event];
	return act != NULL ? act(child, mono_ns) : 0;
}

bool supervise_is_late(const struct supervise *child, int64_t mono_ns)
{
	return (child->state == SUPERVISE_STARTING ||
		child->state == SUPERVISE_READY) &&
	       child->deadline_ns != NEVER && child->policy->watchdog_ns > 0 &&
	       mono_ns - child->beat_ns >= LATE_NS;
}

void supervise_look(struct supervise *child, bool is_busy, int64_t cpu_ns,
		    int64_t mono_ns)
{
	const int64_t watchdog_ns = child->policy->watchdog_ns;
	const int64_t limit_ns =
		child->beat_ns + SUPERVISE_BUSY_SILENCE_FACTOR * watchdog_ns;
	const int64_t passed_ns = mono_ns - child->looked_ns;

	CHECK(supervise_is_late(child, mono_ns));
	child->looked_ns = mono_ns;
	if (child->silent_cpu_ns < 0)
		child->silent_cpu_ns = cpu_ns;
	if (cpu_ns - child->silent_cpu_ns >=
	    SUPERVISE_BUSY_CPU_FACTOR * watchdog_ns) {
		child->silence = SUPERVISE_SPINNING;
		child->deadline_ns = mono_ns;
	} else if (mono_ns >= limit_ns) {
		child->silence = SUPERVISE_STARVED;
		child->deadline_ns = mono_ns;
	} else if (is_busy) {
		child->deadline_ns += passed_ns;
		if (child->deadline_ns < mono_ns + RUNNING_PULSE_NS)
			child->deadline_ns = mono_ns + RUNNING_PULSE_NS;
	}
}

void supervise_note_failure(struct supervise *child, int64_t mono_ns)
{
	int64_t first_ns, quiet_ns = child->policy->restarts_window_ns;

	child->failures_ns[child->failure_count++ % SUPERVISE_RESTARTS_MAX] =
		mono_ns;
	child->series_count =
		count_recent(child->failures_ns, child->failure_count,
			     SUPERVISE_UNSTABLE_WINDOW_NS, mono_ns, &first_ns);
	if (quiet_ns < mono_ns - first_ns)
		quiet_ns = mono_ns - first_ns;
	child->unstable_until_ns = mono_ns + quiet_ns;
}

uint32_t supervise_unstable(const struct supervise *child, int64_t mono_ns)
{
	const bool is_unstable =
		child->series_count >= SUPERVISE_UNSTABLE_FAILURES &&
		mono_ns < child->unstable_until_ns;

	return is_unstable ? child->series_count : 0;
}

int64_t supervise_deadline_ns(const struct supervise *child)
{
	return child->deadline_ns;
}

const char *supervise_state_name(enum supervise_state state)
{
	static const char *const names[SUPERVISE_STATES] = {
		"down",	   "starting", "ready",	   "aborting",
		"backoff", "held",     "stopping",
	};

	CHECK(state < SUPERVISE_STATES);
	return names[state];
}

bool supervise_runs(enum supervise_state state)
{
	return state == SUPERVISE_STARTING || state == SUPERVISE_READY ||
	       state == SUPERVISE_ABORTING || state == SUPERVISE_STOPPING;
}
