/* The answers of public servers, and what goes wrong with them. */
#include "tests/sim/clock/pool.h"

#include <sys/param.h>

#include "tests/sim/clock/sim.h"
#include "timesyncd/core/reference.h"

#define ORDINARY_DAY_S (POOL_DECEMBER_S + 10 * 86400)
#define KISS_RATE      0x52415445u

int64_t pool_utc_ns(const struct sim *sim, int64_t true_ns)
{
	int64_t start_s = sim->scenario->pool_start_s;

	return (start_s != 0 ? start_s : ORDINARY_DAY_S) * NS_PER_SEC +
	       true_ns + sim->pool.leapt_ns;
}

bool pool_answer(struct sim *sim, uint32_t id, uint64_t nonce, int64_t true_ns,
		 struct ntp_packet *answer)
{
	struct pool *pool = &sim->pool;
	struct pool_server *server =
		&pool->servers[id - REFERENCE_SERVER_ID(1)];
	int64_t time_ns = pool_utc_ns(sim, true_ns) + server->ahead_ns;

	server->asked++;
	if (pool->precision != 0)
		time_ns -= time_ns % (NS_PER_SEC >> -pool->precision);
	*answer = (struct ntp_packet){
		.leap = (uint8_t)pool->leap,
		.version = 4,
		.mode = NTP_MODE_SERVER,
		.stratum = 1,
		.precision =
			(int8_t)(pool->precision != 0 ? pool->precision : -20),
		.origin = nonce,
		.receive = ntp_stamp(time_ns),
		.transmit = ntp_stamp(time_ns),
	};
	if (server->answered_ns != 0 && pool->limit_ns != 0 &&
	    true_ns - server->answered_ns < pool->limit_ns) {
		answer->stratum = 0;
		answer->refid = KISS_RATE;
	} else {
		server->answered_ns = true_ns;
	}
	return !server->silent && pool->gone_ns == 0;
}

uint32_t pool_most_asked(const struct pool *pool)
{
	uint32_t most = 0;

	for (uint32_t i = 0; i < POOL_MAX; i++)
		most = MAX(most, pool->servers[i].asked);
	return most;
}

/* The next round and two retries, at the intervals of the first minutes. */
bool pool_is_long_gone(const struct sim *sim)
{
	return sim->pool.gone_ns != 0 &&
	       sim->now_ns - sim->pool.gone_ns > 300 * NS_PER_SEC;
}

void pool_calm(struct sim *sim, uint32_t second)
{
	(void)sim;
	(void)second;
}

static uint32_t asking_node(const struct sim *sim)
{
	for (uint32_t i = 0; i < sim->count; i++)
		if (sim->nodes[i].timesync != NULL &&
		    timesync_clock(sim->nodes[i].timesync)->stratum == 2)
			return i;
	return 0;
}

void pool_turns(struct sim *sim, uint32_t second)
{
	if (second == 900)
		sim_stop(sim, asking_node(sim));
	for (uint32_t i = 0; second == 1200 && i < sim->count; i++)
		if (sim->nodes[i].timesync == NULL)
			sim_start(sim, i);
	if (second == 2000)
		sim->nodes[asking_node(sim)].unrouted = true;
}

void pool_bad(struct sim *sim, uint32_t second)
{
	(void)second;
	sim->pool.servers[0].ahead_ns = 50 * NS_PER_MS;
	sim->pool.servers[1].silent = true;
}

void pool_outage(struct sim *sim, uint32_t second)
{
	if (second == 600)
		sim->pool.gone_ns = sim->now_ns;
	if (second == 2400)
		sim->pool.gone_ns = 0;
}

void pool_detour(struct sim *sim, uint32_t second)
{
	if (second == 3000)
		sim->pool.detour_ns = 10 * NS_PER_MS;
}

void pool_kiss(struct sim *sim, uint32_t second)
{
	if (second == 100)
		sim->pool.limit_ns = 200 * NS_PER_SEC;
}

void pool_leap(struct sim *sim, uint32_t second)
{
	if (second == 100)
		sim->pool.leap = TIMESYNC_LEAP_INSERT;
	if (sim->scenario->pool_start_s + second != POOL_NEW_YEAR_S)
		return;
	sim->pool.leap = TIMESYNC_LEAP_NONE;
	sim->pool.leapt_ns = -NS_PER_SEC;
}

void pool_false_leap(struct sim *sim, uint32_t second)
{
	(void)second;
	sim->pool.leap = TIMESYNC_LEAP_INSERT;
}

void pool_coarse(struct sim *sim, uint32_t second)
{
	(void)second;
	sim->pool.precision = -6;
}
