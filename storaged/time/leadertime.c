/* Asks the leader for its time, one request at a time. The reply serves all
 * clients of the next second. */
#include "storaged/time/leadertime.h"

#include <stdlib.h>

#include "common/list.h"
#include "common/os/clock.h"
#include "storaged/peer/cluster.h"
#include "storaged/disk/state.h"
#include "storaged/time/wallclocks.h"

#define FRESH_NS     NS_PER_SEC
#define PATIENCE_SEC 1.0
/* Bounds grow by this part of their age: the slew, and the oscillators. */
#define GROWTH_DIVISOR 1000
/* A page that is this unsure of UTC may be following a step of it. */
#define REFERENCE_WIDE_NS (500 * NS_PER_MS)

struct waiter {
	struct waiter *prev, *next;
	struct request *request;
	void (*resume)(struct request *request);
};

struct leadertime {
	struct leadertime_deps deps;
	struct waiter *waiters;
	struct ev_timer patience; /* active: requests may wait */
	bool asking;
	int64_t asked_raw_ns, asked_wall_ns;
	struct interval asked_utc;
	int64_t ended_raw_ns; /* of the last wait; 0: there was none */
	struct leadertime_errors errors; /* as of asked_raw_ns */
};

static const struct leadertime_errors unknown = {-1, -1, 0};

/* To the further one of two readings of another clock. */
static int64_t distance_ns(int64_t time_ns, int64_t low_ns, int64_t high_ns)
{
	const int64_t ahead_ns = units_add_sat(time_ns, -low_ns);
	const int64_t behind_ns = units_add_sat(high_ns, -time_ns);

	return ahead_ns > behind_ns ? ahead_ns : behind_ns;
}

/* The leader read its time between the question and now. */
static void take_status(struct leadertime *time,
			const DistributedFs__StorageStatus *status)
{
	const struct interval before = time->asked_utc;
	const struct interval after = wallclocks_reference(time->deps.rt);
	struct leadertime_errors *errors = &time->errors;

	if (!status || status->file_time_ns <= 0)
		return;
	const int64_t its_ns = status->file_time_ns;
	bool is_wrong = status->wall_ns > 0 &&
			llabs(its_ns - status->wall_ns) > FILETIME_STEP_NS;

	errors->system_ns =
		distance_ns(its_ns, time->asked_wall_ns, clock_wall_ns());
	if (!interval_is_empty(before) && !interval_is_empty(after)) {
		errors->reference_ns =
			distance_ns(its_ns, before.low_ns, after.high_ns);
		is_wrong |= distance_ns(its_ns, after.low_ns, before.high_ns) >
			    REFERENCE_WIDE_NS;
	} else if (time->deps.rt->config->time_sync.reference ==
			   CONFIG_REFERENCE_CLUSTER &&
		   status->file_time_error_ns > 0) {
		errors->reference_ns = status->file_time_error_ns;
	}
	if (is_wrong && errors->reference_ns > 0)
		errors->wrong_ns = errors->reference_ns;
}

static void end_wait(struct leadertime *time)
{
	struct waiter *waiter;

	ev_timer_stop(time->deps.rt->loop, &time->patience);
	time->ended_raw_ns = clock_raw_ns();
	while ((waiter = DL_SHIFT(time->waiters))) {
		waiter->resume(waiter->request);
		free(waiter);
	}
}

static void on_answer(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct leadertime *time = ctx;

	time->asking = false;
	take_status(time, status);
	end_wait(time);
}

static void on_impatient(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	end_wait(timer->data);
}

static void ask_self(struct leadertime *time)
{
	DistributedFs__StorageStatus status =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;
	const struct leadertime_deps *deps = &time->deps;
	struct query_state state;
	struct kv kv;

	if (state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return;
	enum rfs_err err = query_state(&kv, &state);

	state_end_read(deps->state, &kv);
	if (err == RFS_ERR_OK)
		wallclocks_report(deps->wallclocks, &state, &status);
	take_status(time, &status);
}

static void ask(struct leadertime *time)
{
	const struct leadertime_deps *deps = &time->deps;
	const uint32_t leader = runtime_leader(deps->rt, NULL);

	time->errors = unknown;
	time->asked_raw_ns = clock_raw_ns();
	time->asked_wall_ns = clock_wall_ns();
	time->asked_utc = wallclocks_reference(deps->rt);
	if (leader == runtime_self(deps->rt)) {
		ask_self(time);
	} else if (leader != 0 &&
		   cluster_report(deps->cluster, leader, on_answer, time) ==
			   RFS_ERR_OK) {
		time->asking = true;
		ev_timer_again(deps->rt->loop, &time->patience);
	}
}

bool leadertime_await(struct leadertime *time, struct request *request,
		      void (*resume)(struct request *request))
{
	if (!time->asking && (!time->ended_raw_ns ||
			      clock_raw_ns() - time->ended_raw_ns > FRESH_NS))
		ask(time);
	if (!ev_is_active(&time->patience))
		return false;
	struct waiter *waiter = malloc(sizeof(*waiter));

	if (!waiter)
		return false;
	*waiter = (struct waiter){.request = request, .resume = resume};
	DL_PREPEND(time->waiters, waiter);
	return true;
}

struct leadertime_errors leadertime_errors(const struct leadertime *time)
{
	const int64_t grown_ns =
		(clock_raw_ns() - time->asked_raw_ns) / GROWTH_DIVISOR;
	struct leadertime_errors errors = time->errors;

	if (errors.reference_ns >= 0)
		errors.reference_ns =
			units_add_sat(errors.reference_ns, grown_ns);
	if (errors.system_ns >= 0)
		errors.system_ns = units_add_sat(errors.system_ns, grown_ns);
	return errors;
}

struct leadertime *leadertime_new(const struct leadertime_deps *deps)
{
	struct leadertime *time = calloc(1, sizeof(*time));

	if (!time)
		return NULL;
	time->deps = *deps;
	time->errors = unknown;
	ev_timer_init(&time->patience, on_impatient, 0, PATIENCE_SEC);
	time->patience.data = time;
	return time;
}

void leadertime_free(struct leadertime *time)
{
	if (time)
		ev_timer_stop(time->deps.rt->loop, &time->patience);
	free(time);
}
