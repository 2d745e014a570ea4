/* The scenarios: networks, oscillators, faults. */
#include "tests/sim/clock/scenario.h"

#include <string.h>

#include "tests/sim/clock/server.h"
#include "tests/sim/clock/sim.h"

/* Faults come this often, so that each has time to be over. */
#define FAULT_EVERY_S 300
#define FIRST_FAULT_S 600

static bool is_fault_time(uint32_t second)
{
	return second >= FIRST_FAULT_S && second % FAULT_EVERY_S == 0;
}

static void lie(struct sim *sim, uint32_t second)
{
	if (second == 100)
		sim->nodes[2].lies = true;
}

static void lie_to_both(struct sim *sim, uint32_t second)
{
	lie(sim, second);
	sim->nodes[2].two_faced = true;
}

/* Half of the time. */
static void delay(struct sim *sim, uint32_t second)
{
	sim->attacked = second >= FIRST_FAULT_S && second % 240 < 120;
}

static void delay_always(struct sim *sim, uint32_t second)
{
	(void)second;
	sim->attacked = true;
}

/* Held up until the slow way would be the usual one, and longer. */
static void delay_from_then_on(struct sim *sim, uint32_t second)
{
	sim->attacked = second >= FIRST_FAULT_S;
}

/* Up and down again, so that rates stay within rho. */
static void step_rate(struct sim *sim, uint32_t second)
{
	if (is_fault_time(second))
		sim_rate_step(sim, 1,
			      second / FAULT_EVERY_S % 2 == 0 ? 50000 : -50000);
}

static void jump(struct sim *sim, uint32_t second)
{
	if (is_fault_time(second))
		sim_jump(sim, 1,
			 second / FAULT_EVERY_S % 2 == 0 ? 100 * NS_PER_MS
							 : -100 * NS_PER_MS);
}

static void cut(struct sim *sim, uint32_t second)
{
	if (second == FIRST_FAULT_S) {
		sim->nodes[1].cut = true;
		sim->fault_ns = sim->now_ns + 1800 * NS_PER_SEC;
	}
	if (second == FIRST_FAULT_S + 1800)
		sim->nodes[1].cut = false;
}

static void hand_over(struct sim *sim, uint32_t second)
{
	if (second >= 120 && second % 4 == 0) {
		sim_elect(sim, second / 4 % sim->count);
		sim->fault_ns = sim->now_ns;
	}
}

static void restart(struct sim *sim, uint32_t second)
{
	uint32_t victim = 1 + second / FAULT_EVERY_S % 2;

	if (is_fault_time(second)) {
		sim_stop(sim, victim);
		sim->fault_ns = sim->now_ns + 5 * NS_PER_SEC;
	} else if (second > FIRST_FAULT_S && second % FAULT_EVERY_S == 5) {
		sim_start(sim, victim);
	}
}

/* A new leader, a jump or a restart now and then. */
static void disturb(struct sim *sim, uint32_t second)
{
	uint32_t who = (uint32_t)prng_below(&sim->prng, sim->count);
	bool carries = sim_carrier(sim) == who;

	switch (prng_below(&sim->prng, 60)) {
	case 0:
		sim_elect(sim, who);
		break;
	case 1:
		if (!carries)
			sim_jump(sim, who, 10 * NS_PER_MS);
		break;
	case 2:
		sim_stop(sim, who);
		sim_start(sim, who);
		if (carries)
			sim_elect(sim, (who + 1) % sim->count);
		break;
	case 3:
		sim->nodes[who].cut = true;
		break;
	case 4:
	case 5:
	case 6:
		sim->nodes[second % sim->count].cut = false;
		break;
	default:
		break;
	}
}

/* Every 30 s somebody, half of the time the carrier, is stopped or cut off for
 * 10 s. */
static void churn(struct sim *sim, uint32_t second)
{
	uint32_t who = (uint32_t)prng_below(&sim->prng, sim->count);

	if (second < 60)
		return;
	if (second % 30 == 0) {
		sim->fault_ns = sim->now_ns + 10 * NS_PER_SEC;
		if (prng_below(&sim->prng, 2) == 0)
			who = sim_carrier(sim);
		if (prng_below(&sim->prng, 2) == 0)
			sim->nodes[who].cut = true;
		else
			sim_stop(sim, who);
	}
	for (uint32_t i = 0; second % 30 == 10 && i < sim->count; i++) {
		sim->nodes[i].cut = false;
		if (sim->nodes[i].timesync == NULL)
			sim_start(sim, i);
	}
}

static void cold(struct sim *sim, uint32_t second)
{
	(void)second;
	if (sim->fault_ns == 0)
		sim->fault_ns = 1;
}

/* Rates within 20 ppm at first, then a walk of 1e-9 a second. */
#define WANDER .wander_ppb = 1, .start_ppm = 20
#define LAN_OF(count)                                                          \
	.nodes = (count), .delay_us = 100, .jitter_us = 10,                    \
	.recovered_us = 10, WANDER
#define LAN LAN_OF(3)
/* Sealing an answer takes longer than the path does. */
#define RACK                                                                   \
	.nodes = 3, .delay_us = 3, .jitter_us = 0.5, .seal_us = 10,            \
	.recovered_us = 10, .sync_interval_s = 60, WANDER
#define RHO .max_rate_ppm = 200
/* An exchange with each peer about every second, every 16 s. */
#define EVERY_SECOND  .sync_interval_s = 1, .target_bound_us = 260
#define EVERY_SIXTEEN .sync_interval_s = 16, .target_bound_us = 1e6
/* As many packets in all as two clients of chronyd at 16 s: 0.25 a second. */
#define AS_CHRONY .sync_interval_s = 48, .target_bound_us = 1e6

#define DEFAULTS_AT(delay, jitter)                                             \
	.delay_us = 100, .jitter_us = 10, .recovered_us = 1e6,                 \
	.start_ppm = 20, .leader_wanders = true, RHO, .sync_interval_s = 60,   \
	.target_bound_us = 1000, .pool_delay_us = (delay),                     \
	.pool_jitter_us = (jitter)
/* Three nodes with the defaults, and four public servers. */
#define POOL_AT(delay, jitter) DEFAULTS_AT(delay, jitter), .nodes = 3, .pool = 4
#define POOL POOL_AT(10000, 1000), .wander_ppb = 1
#define STORM(count) \
	.nodes = (count), .delay_us = 100, .jitter_us = 10, .wander_ppb = 1, \
	.leader_wanders = true, RHO, .sync_interval_s = 60, \
	.target_bound_us = 1000, .recovered_us = 1e6, .storm = true, \
	.each_second = storm_second
#define SERVERS .pool = 4, .pool_delay_us = 10000, .pool_jitter_us = 1000

/* Targets: parts of what chronyd 4.3 reached on the same networks and
 * oscillators (2.9 us at about 16 s, 5.7 and 235 us at 64 s, 8.4 us through
 * bursts, 1.7 ms after the step). The bound: half the round trip, rho times
 * half a second, 10 us. Loss: 1.2 of the LAN without. */
const struct scenario scenarios[] = {
	{LAN, RHO, EVERY_SIXTEEN, .name = "lan",
	 .about = "LAN, an exchange every 16 s", .target = {.rms_us = 1.45},
	 .seconds = 4600, .warm_s = 1000},
	{LAN, RHO, .name = "lan_burst", .sync_interval_s = 60,
	 .target_bound_us = 1e6, .about = "LAN, one burst of 4 a minute",
	 .burst = 4, .target = {.rms_us = 2.0}, .seconds = 8200,
	 .warm_s = 1000},
	{LAN, EVERY_SECOND, .name = "lan_fast", .max_rate_ppm = 60,
	 .about = "LAN, an exchange every second, rho 60 ppm",
	 .target = {.rms_us = 1.45, .bound_mean_us = 150}, .seconds = 1800,
	 .warm_s = 300},
	{RACK, RHO, .name = "idle", .target_bound_us = 1000,
	 .about = "a rack, the defaults, no load",
	 .target = {.packets_per_s = 0.75}, .seconds = 600, .warm_s = 200},
	{RACK, RHO, .name = "busy", .target_bound_us = 1000,
	 .busy_bound_us = 100, .about = "a rack, the defaults, under load",
	 .target = {.bound_mean_us = 60, .packets_per_s = 6}, .seconds = 200,
	 .warm_s = 60},
	{RACK, RHO, .name = "tight", .target_bound_us = 10,
	 .about = "a rack, target_bound 10 us",
	 .target = {.bound_mean_us = 10, .packets_per_s = 100}, .seconds = 30,
	 .warm_s = 10},
	{WANDER, RHO, .name = "wan", .about = "WAN, an exchange a minute",
	 .nodes = 3, .delay_us = 30000, .jitter_us = 1000, .recovered_us = 500,
	 .sync_interval_s = 60, .target_bound_us = 1e6,
	 .target = {.rms_us = 117}, .seconds = 24000, .warm_s = 6000},
	{RHO, .name = "wan_wander", .wander_ppb = 10, .start_ppm = 20,
	 .about = "WAN, rates wander as with changing temperature", .nodes = 3,
	 .delay_us = 30000, .jitter_us = 1000, .recovered_us = 500,
	 .sync_interval_s = 48, .target_bound_us = 1e6,
	 .target = {.rms_us = 75}, .seconds = 24000, .warm_s = 6000},
	{LAN, RHO, AS_CHRONY, .name = "asym_queue", .down_jitter_us = 990,
	 .about = "queues of 10 us one way, of 1 ms the other",
	 .target = {.rms_us = 10}, .seconds = 6000, .warm_s = 1000},
	{RHO, AS_CHRONY, .name = "asym_wan", .wander_ppb = 10, .start_ppm = 20,
	 .about = "WAN, queues of 0.1 ms one way, of 5 ms the other; wander",
	 .nodes = 3, .delay_us = 30000, .jitter_us = 100,
	 .down_jitter_us = 4900, .recovered_us = 500, .target = {.rms_us = 86},
	 .seconds = 10000, .warm_s = 4000},
	{LAN, RHO, AS_CHRONY, .name = "asym_path", .down_delay_us = 200,
	 .about = "200 us more one way, which nobody can see",
	 .target = {.rms_us = 102}, .seconds = 3000, .warm_s = 1000},
	{LAN, RHO, EVERY_SECOND, .name = "bursty",
	 .about = "queues of 1 ms come and go, one way", .burst_us = 1000,
	 .burst_s = 5, .calm_s = 15, .target = {.rms_us = 0.4}, .seconds = 1800,
	 .warm_s = 300},
	{LAN, RHO, EVERY_SIXTEEN, .name = "loss", .about = "LAN, 10 % lost",
	 .loss = 0.1, .target = {.rms_us = 1.6}, .seconds = 4600,
	 .warm_s = 1000},
	{LAN, RHO, EVERY_SIXTEEN, .name = "liar", .about = "LAN, node 3 lies",
	 .target = {.rms_us = 1.45}, .seconds = 4600, .warm_s = 1000,
	 .each_second = lie},
	{LAN_OF(5), RHO, EVERY_SIXTEEN, .name = "two_faced",
	 .about = "LAN, node 3 of 5 tells each another lie",
	 .target = {.rms_us = 1.45}, .seconds = 4600, .warm_s = 1000,
	 .each_second = lie_to_both},
	{LAN, RHO, EVERY_SECOND, .name = "delayer",
	 .about = "5 ms more one way, for 2 min, every 4 min",
	 .attack_us = 5000, .target = {.max_us = 50}, .seconds = 3000,
	 .warm_s = 300, .each_second = delay},
	{LAN, RHO, EVERY_SECOND, .name = "delayer_ever", .probes = true,
	 .about = "5 ms more one way from the start; TCP is seen to be faster",
	 .attack_us = 5000, .target = {.max_us = 50}, .seconds = 1800,
	 .warm_s = 300, .each_second = delay_always},
	{LAN, RHO, EVERY_SECOND, .name = "delayer_waits", .probes = true,
	 .about = "5 ms more one way from 10 min on; TCP is seen to be faster",
	 .attack_us = 5000, .target = {.max_us = 50}, .seconds = 3000,
	 .warm_s = 300, .each_second = delay_from_then_on},
	{LAN, RHO, EVERY_SECOND, .name = "delayer_unseen",
	 .about = "5 ms more one way from the start; nothing sees TCP",
	 .attack_us = 5000, .seconds = 1800, .warm_s = 300,
	 .each_second = delay_always},
	{LAN, RHO, EVERY_SECOND, .name = "rate_step",
	 .about = "+-50 ppm at once, every 5 min",
	 .target = {.max_us = 170, .recover_s = 10}, .seconds = 2400,
	 .warm_s = 300, .each_second = step_rate},
	{LAN, RHO, EVERY_SECOND, .name = "jump",
	 .about = "+-100 ms at once, every 5 min", .target = {.recover_s = 10},
	 .seconds = 2400, .warm_s = 300, .each_second = jump},
	{LAN, RHO, EVERY_SIXTEEN, .name = "cut",
	 .about = "30 min without a network", .target = {.recover_s = 10},
	 .seconds = 3000, .warm_s = 300, .each_second = cut},
	{LAN, RHO, EVERY_SIXTEEN, .name = "mesh",
	 .about = "pairwise, all wander", .seconds = 4600, .warm_s = 1000,
	 .leader_wanders = true, .pairwise = true},
	{LAN_OF(5), RHO, EVERY_SECOND, .name = "mesh_ruled",
	 .about = "nobody elects: the mesh rule, undisturbed",
	 .seconds = 1200, .warm_s = 300, .leader_wanders = true, .ruled = true,
	 .pairwise = true},
	{LAN_OF(5), RHO, EVERY_SECOND, .name = "mesh_churn",
	 .about = "the mesh rule; every 30 s one stops or is cut off",
	 .target = {.max_us = 100, .recover_s = 20}, .seconds = 2400,
	 .warm_s = 60, .leader_wanders = true, .ruled = true,
	 .pairwise = true, .each_second = churn},
	{LAN, RHO, EVERY_SECOND, .name = "utc_leap", .utc = true,
	 .about = "an announced leap second", .target = {.recover_s = 40},
	 .seconds = 180, .warm_s = 30, .each_second = server_leap},
	{LAN, RHO, EVERY_SECOND, .name = "utc_steps", .utc = true,
	 .about = "the server steps each minute, by up to 5 s",
	 .target = {.recover_s = 40}, .seconds = 299, .warm_s = 30,
	 .each_second = server_steps},
	/* Within the error of chronyd in make bench-utc, and 1.5 times its requests. */
	{POOL, .name = "pool_wan", .about = "servers at 10 ms + 1 ms",
	 .target = {.rms_us = 234, .pool_per_h = 15.8, .always_bound = true}, .seconds = 16000, .warm_s = 4000,
	 .each_second = pool_calm},
	{POOL_AT(10000, 1000), .wander_ppb = 10, .name = "pool_wander",
	 .about = "the same, rates wander as with changing temperature",
	 .target = {.rms_us = 700, .pool_per_h = 15.8, .always_bound = true}, .seconds = 16000, .warm_s = 4000,
	 .each_second = pool_calm},
	{DEFAULTS_AT(100, 100), .name = "pool_lone", .nodes = 1, .pool = 1,
	 .about = "one near public server, and a wander of 1e-7",
	 .target = {.rms_us = 115, .pool_per_h = 60, .always_bound = true},
	 .wander_ppb = 100, .seconds = 10000, .warm_s = 1000,
	 .each_second = pool_calm},
	{DEFAULTS_AT(10000, 1000), .name = "pool_lone_far", .nodes = 1, .pool = 1,
	 .about = "the same at 10 ms + 1 ms, where its clock might be to blame",
	 .target = {.rms_us = 1100, .pool_per_h = 35, .always_bound = true},
	 .wander_ppb = 100, .seconds = 10000, .warm_s = 1000,
	 .each_second = pool_calm},
	{DEFAULTS_AT(15000, 2000), .name = "own_route", .nodes = 1, .pool = 4,
	 .about = "private servers at 15 ms + 2 ms; then 10 ms more one way",
	 .target = {.rms_us = 400, .always_bound = true}, .own_servers = 4,
	 .wander_ppb = 1, .seconds = 6000, .warm_s = 1000,
	 .each_second = pool_detour},
	{DEFAULTS_AT(100, 10), .name = "own_lan_route", .nodes = 1, .pool = 1,
	 .about = "the same detour to a server on the LAN, withheld at first",
	 .target = {.rms_us = 10, .always_bound = true}, .own_servers = 1,
	 .wander_ppb = 1, .seconds = 5000, .warm_s = 1000,
	 .each_second = pool_detour},
	{POOL, .name = "pool_turns", .loss = 0.02,
	 .about = "the node that asks dies, the next one loses its route",
	 .target = {.max_us = 5000, .pool_per_h = 80, .always_bound = true},
	 .seconds = 3600, .warm_s = 300, .each_second = pool_turns},
	{POOL, .name = "pool_bad",
	 .about = "one server is down, and one is 50 ms off",
	 .target = {.max_us = 2000, .always_bound = true}, .seconds = 3600,
	 .warm_s = 300, .each_second = pool_bad},
	{POOL, .name = "pool_outage",
	 .about = "no server answers for half an hour",
	 .target = {.max_us = 5000, .pool_per_h = 60}, .seconds = 3600, .warm_s = 300,
	 .each_second = pool_outage},
	{POOL, .name = "pool_kiss",
	 .about = "the servers allow a request in 200 s, and answer RATE",
	 .target = {.pool_per_h = 25}, .seconds = 3600, .warm_s = 300,
	 .each_second = pool_kiss},
	{POOL, .name = "pool_leap", .pool_start_s = POOL_NEW_YEAR_S - 3000,
	 .about = "a leap second, which only the node that asks is told of",
	 .target = {.always_bound = true}, .seconds = 3200, .warm_s = 30,
	 .each_second = pool_leap},
	{POOL, .name = "false_leap", .pool_start_s = POOL_DECEMBER_S - 300,
	 .about = "all servers announce a leap second for 30 November",
	 .target = {.max_us = 10000, .always_bound = true}, .seconds = 500,
	 .warm_s = 100, .each_second = pool_false_leap},
	{POOL_AT(100, 10), .wander_ppb = 1, .name = "coarse",
	 .about = "near servers whose clocks tick every 16 ms",
	 .target = {.always_bound = true}, .seconds = 900, .warm_s = 30,
	 .each_second = pool_coarse},
	{POOL, .name = "era", .pool_start_s = POOL_2040_S,
	 .about = "the year 2040, in the second era of NTP",
	 .target = {.always_bound = true}, .seconds = 200, .warm_s = 30,
	 .each_second = pool_calm},
	{POOL, .name = "pool_growth", .growth_ppm = 15,
	 .about = "servers at 10 ms + 1 ms, and a growth of 15 ppm",
	 .target = {.bound_mean_us = 16000, .always_bound = true},
	 .seconds = 5000, .warm_s = 1000, .each_second = pool_calm},
	{STORM(1), SERVERS, .name = "storm_host", .seconds = 12000,
	 .about = "a host with public servers, and all faults at random",
	 .target = {.pool_per_h = 110}},
	{STORM(1), SERVERS, .name = "storm_mixed", .seconds = 12000,
	 .about = "the same with one server of its own, and a growth of 15 ppm",
	 .own_servers = 1, .growth_ppm = 15},
	{STORM(1), SERVERS, .name = "storm_own", .seconds = 6000,
	 .about = "the same with four servers of its own", .own_servers = 4},
	{STORM(3), SERVERS, .name = "storm_pool", .seconds = 4000,
	 .about = "three nodes with public servers, and all faults at random"},
	{STORM(5), .name = "storm_nodes", .seconds = 2500,
	 .about = "five nodes without a reference, and all faults at random"},
	{STORM(5), .name = "storm_mesh", .seconds = 2500, .ruled = true,
	 .about = "the same under the mesh rule"},
	{LAN, RHO, EVERY_SECOND, .name = "hand_over",
	 .about = "a new leader every 4 s", .seconds = 1200, .warm_s = 120,
	 .leader_wanders = true, .each_second = hand_over},
	{LAN, RHO, EVERY_SECOND, .name = "restart",
	 .about = "a follower restarts every 5 min", .seconds = 2400,
	 .warm_s = 300, .each_second = restart},
	{.nodes = 5,
	 .delay_us = 500,
	 .jitter_us = 200,
	 .loss = 0.1,
	 .burst_us = 5000,
	 .burst_s = 5,
	 .calm_s = 5,
	 .wander_ppb = 30000,
	 .start_ppm = 100,
	 .leader_wanders = true,
	 RHO,
	 .sync_interval_s = 8,
	 .target_bound_us = 2000,
	 .recovered_us = 1000,
	 .name = "wild",
	 .about = "rates anywhere within rho, bursts, loss, new leaders",
	 .seconds = 3000,
	 .warm_s = 60,
	 .each_second = disturb},
	{LAN, RHO, EVERY_SECOND, .name = "cold_start",
	 .about = "from nothing, 20 ppm", .target = {.usable_s = 2},
	 .seconds = 20, .warm_s = 0, .each_second = cold},
	{EVERY_SIXTEEN, .name = "scale", .nodes = 1000, .relays = 12,
	 .about = "3 nodes, 12 relays, 985 leaves; sites 30 and 80 ms apart",
	 .seconds = 200, .warm_s = 80},
	{.name = NULL},
};

const struct scenario *scenario_by_name(const char *name)
{
	for (const struct scenario *s = scenarios; s->name != NULL; s++)
		if (strcmp(s->name, name) == 0)
			return s;
	return NULL;
}
