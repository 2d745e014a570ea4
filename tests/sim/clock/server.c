/* An NTP server whose time steps. */
#include "tests/sim/clock/server.h"

#include "timesyncd/core/reference.h"

#define MIDNIGHT_S 120
/* Node 1 learns of a step once the others have caught up half of a second. */
#define UNKNOWN_NS	  (REFERENCE_SERVER_GAP_NS + 100 * NS_PER_MS)
#define UNKNOWN_BEHIND_NS (12 * NS_PER_SEC)

static bool announces(const struct sim *sim)
{
	return sim->scenario->each_second == server_leap;
}

void server_answer(const struct sim *sim, struct sim_event *reply)
{
	struct timesync_exchange *exchange = &reply->exchange;
	const int64_t base_ns = SERVER_START_NS - 1000 * NS_PER_SEC;

	/* Exchanges with the server are none with node 1's raw clock. */
	if (reply->from == 0 || reply->node == 0)
		reply->told.peer = 0;
	if (reply->from != 0)
		return;
	exchange->t2_ns += sim->epochs[0].offset_ns - base_ns;
	exchange->t3_ns = exchange->t2_ns;
	reply->departed_ns = exchange->t2_ns;
	exchange->server_clock = (struct timesync_clock){
		.quality = TIMESYNC_SYNCED,
		.epoch = REFERENCE_EPOCH,
		.asof_ns = exchange->t3_ns,
		.offset_ns = base_ns,
		.bound_ns = 1000,
		.void_after_ns = INT64_MAX,
		.stratum = 1,
	};
	if (announces(sim) && sim->fault_ns == 0)
		exchange->server_clock.leap = TIMESYNC_LEAP_INSERT;
}

static void step_by(struct sim *sim, int64_t by_ns)
{
	sim->epochs[0].offset_ns += by_ns;
	sim->fault_ns = sim->now_ns;
}

void server_leap(struct sim *sim, uint32_t second)
{
	if (second == MIDNIGHT_S)
		step_by(sim, -NS_PER_SEC);
}

void server_steps(struct sim *sim, uint32_t second)
{
	static const int64_t steps_ms[] = {1000, -1000, 50, -5000};

	if (second % 60 == 0)
		step_by(sim, steps_ms[second / 60 % 4] * NS_PER_MS);
}

bool server_step_is_unknown(const struct sim *sim, uint32_t index)
{
	return sim->scenario->utc && !announces(sim) && sim->fault_ns != 0 &&
	       sim->now_ns - sim->fault_ns <
		       (index == 0 ? UNKNOWN_BEHIND_NS : UNKNOWN_NS);
}
