/* The bound among nodes (core/pledge.h), as ClockBound's clients read it. The
 * nodes of sim.h get wall clocks, which the real cores steer. A miss is a
 * reading that ends before the beginning of any reading so far.
 *
 * An argument multiplies the number of seeds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "tests/sim/clock/links.h"
#include "tests/sim/clock/sim.h"
#include "timesyncd/core/pledge.h"
#include "timesyncd/core/sysclock.h"
#include "timesyncd/core/wallbound.h"

#define HOSTS_MAX      5
#define WRITE_EVERY_NS (100 * NS_PER_MS)
#define TICK_NS	       (4 * NS_PER_MS)

struct host {
	/* The kernel's clocks as of raw_ns, and their rate. */
	int64_t raw_ns, wall_ns, monotonic_ns, rate_ppb;
	struct aim aim;
	struct sysclock sysclock;
	struct pledges pledges;
	int64_t misjudged_ppb;
	uint32_t unheard; /* a bit for each host whose pledges are lost */
	/* The segment outlives the daemon. */
	bool bounded;
	int64_t as_of_ns;
	struct wallbound bound;
};

static struct {
	struct scenario scenario;
	struct sim *sim;
	struct host hosts[HOSTS_MAX];
	bool steered;
	int64_t step_limit;
	int64_t earliest_ns; /* the highest so far */
} world;

static struct tally {
	int64_t readings, unknown, widest_ns;
	double sum_ns, utc_sum_ns;
} tally;

static uint64_t seeds = 1;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)prng_below(&world.sim->prng, below);
}

static struct timesync *core_of(uint32_t i)
{
	return world.sim->nodes[i].timesync;
}

/* Brings the host's clocks to the present. */
static struct host *host_now(uint32_t i)
{
	struct host *host = &world.hosts[i];
	const int64_t raw_ns =
		clocks_raw(&world.sim->nodes[i].clock, world.sim->now_ns);
	const int64_t passed_ns =
		raw_ns - host->raw_ns +
		units_scale_ppb(raw_ns - host->raw_ns, host->rate_ppb);

	host->raw_ns = raw_ns;
	host->wall_ns += passed_ns;
	host->monotonic_ns += passed_ns;
	return host;
}

static int64_t coarse_ns(const struct host *host)
{
	return host->monotonic_ns - host->monotonic_ns % TICK_NS;
}

static void read_segments(void)
{
	int64_t latest_ns = INT64_MAX;

	for (uint32_t i = 0; i < world.sim->count; i++) {
		const struct host *host = host_now(i);
		const int64_t age_ns = coarse_ns(host) - host->as_of_ns;
		const int64_t bound_ns =
			host->bound.bound_ns +
			units_scale_ppb(age_ns, host->bound.drift_ppb);

		if (!host->bounded || age_ns >= WALLBOUND_LIFE_NS) {
			tally.unknown++;
			continue;
		}
		world.earliest_ns =
			MAX(world.earliest_ns, host->wall_ns - bound_ns);
		latest_ns = MIN(latest_ns, host->wall_ns + bound_ns);
		tally.readings++;
		tally.widest_ns = MAX(tally.widest_ns, bound_ns);
		tally.sum_ns += (double)bound_ns;
		tally.utc_sum_ns += (double)sim_read(world.sim, i).bound_ns;
	}
	if (latest_ns < world.earliest_ns)
		fail_msg("a miss of %.6f s at %.3f s",
			 (double)(world.earliest_ns - latest_ns) / 1e9,
			 (double)world.sim->now_ns / 1e9);
}

static void write_segment(uint32_t i)
{
	struct host *host = host_now(i);
	const struct timesync_clock clock =
		pledge_clock(&host->pledges, core_of(i), host->raw_ns);
	const struct wallbound_host now = {
		.raw_ns = host->raw_ns,
		.raw_after_ns = host->raw_ns,
		.wall_ns = host->wall_ns,
		.pace_ppb = llabs(host->rate_ppb),
		.tick_ns = TICK_NS,
	};

	host->as_of_ns = coarse_ns(host);
	host->bounded = wallbound_of_cluster(&clock, &now, &host->bound);
}

static void steer_wall(uint32_t i)
{
	struct host *host = host_now(i);
	const struct layers layers = {.timeline = core_of(i)};
	const struct fallback fallback = {.shown = *timesync_clock(core_of(i))};
	struct sysclock_orders orders;

	aim_update(&host->aim, &layers, &fallback, host->raw_ns);
	sysclock_follow(&host->sysclock, &host->aim, host->raw_ns,
			host->wall_ns, 0, &orders);
	if (!orders.set)
		return;
	host->wall_ns += orders.step_ns;
	host->rate_ppb = orders.rate_ppb;
}

/* Lets the time of one packet pass. False: the packet is lost. */
static bool travel(uint32_t from, uint32_t to)
{
	struct sim *sim = world.sim;

	sim_run(sim, sim->now_ns + links_delay_ns(sim, from, to));
	return core_of(to) != NULL && !sim->nodes[from].cut &&
	       !sim->nodes[to].cut && !links_loses(sim);
}

static void exchange_pledges(uint32_t i)
{
	struct host *host = host_now(i);
	uint8_t image[PLEDGE_BYTES];

	pledge_renew(&host->pledges, core_of(i), host->raw_ns, host->wall_ns,
		     host->aim.rate_ppb + host->misjudged_ppb);
	for (uint32_t k = 0; k < world.sim->count; k++) {
		const int64_t t1_ns = host_now(i)->raw_ns;

		if (k == i || (host->unheard & 1u << k) || !travel(i, k))
			continue;
		const struct host *asked = host_now(k);

		if (pledge_tell(&asked->pledges, asked->raw_ns, asked->raw_ns,
				image) &&
		    travel(k, i))
			pledge_hear(&host->pledges, core_of(i), k + 1, t1_ns,
				    host_now(i)->raw_ns,
				    (struct bytes){image, sizeof(image)});
	}
}

/* The hosts take turns. Clients read just before and after each write. */
static void run_for(uint32_t seconds)
{
	struct sim *sim = world.sim;
	const int64_t began_ns = sim->now_ns;

	for (uint32_t turn = 0; turn < seconds * 10 * sim->count; turn++) {
		const uint32_t i = turn % sim->count;

		sim_run(sim,
			began_ns + (turn + 1) * WRITE_EVERY_NS / sim->count);
		read_segments();
		if (core_of(i) == NULL)
			continue;
		if (world.steered)
			steer_wall(i);
		write_segment(i);
		read_segments();
		if (turn / sim->count % (PLEDGE_EVERY_NS / WRITE_EVERY_NS) == 0)
			exchange_pledges(i);
	}
}

static void start_daemon(uint32_t i)
{
	struct host *host = host_now(i);
	struct sysclock_orders orders;

	if (core_of(i) == NULL)
		sim_start(world.sim, i);
	host->aim = (struct aim){.has_learnt = host->aim.has_learnt,
				 .learnt_ppb = host->aim.learnt_ppb};
	sysclock_init(&host->sysclock, host->aim.learnt_ppb, (struct story){0},
		      &orders);
	host->sysclock.config =
		(struct sysclock_config){.max_slew_ppb = 500000,
					 .step_threshold_ns = NS_PER_SEC,
					 .hurry_ppb = SYSCLOCK_SLEW_FAST_PPB,
					 .step_limit = world.step_limit};
	host->rate_ppb = orders.rate_ppb;
	host->bounded = false;
	memset(&host->pledges, 0, sizeof(host->pledges));
	pledge_restart(&host->pledges, host->raw_ns);
}

/* The kernel wakes the daemon. Readings before that are a stated limit. */
static void set_wall(uint32_t i, int64_t by_ns)
{
	if (core_of(i) == NULL)
		return;
	host_now(i)->wall_ns += by_ns;
	sysclock_was_set(&world.hosts[i].sysclock);
	write_segment(i);
}

static void begin(const char *name, uint32_t nodes, uint64_t seed)
{
	memset(&world, 0, sizeof(world));
	world.scenario = *scenario_by_name(name);
	world.scenario.nodes = nodes;
	world.sim = sim_new(&world.scenario, seed, false);
	world.steered = true;
	world.step_limit = seed % 2 ? -1 : 3;
	for (uint32_t i = 0; i < nodes; i++) {
		host_now(i)->wall_ns =
			(world.scenario.pool > 0
				 ? pool_utc_ns(world.sim, 0)
				 : sim_read(world.sim, 0).time_ns) +
			draw(100) * NS_PER_MS;
		start_daemon(i);
	}
}

static void tell_tally(const char *title)
{
	print_message("%s: %lld readings, %lld unknown; bound %.3f ms, at most "
		      "%.3f ms; clock page %.1f ms\n",
		      title, (long long)tally.readings,
		      (long long)tally.unknown,
		      tally.sum_ns / 1e6 / (double)tally.readings,
		      (double)tally.widest_ns / 1e6,
		      tally.utc_sum_ns / 1e6 / (double)tally.readings);
}

static void expect_narrow_for(uint32_t seconds)
{
	tally = (struct tally){0};
	run_for(seconds);
	assert_int_equal(tally.unknown, 0);
	assert_in_range(tally.widest_ns, 1, NS_PER_MS);
}

static void a_lan_with_public_servers_is_within_1_ms(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < seeds; seed++) {
		begin("pool_wan", 3, seed);
		run_for(300);
		expect_narrow_for(7700);
		tell_tally("5 to 133 min");
		expect_narrow_for(2048);
		tell_tally("later");
		assert_true(tally.utc_sum_ns > 100 * tally.sum_ns);
		sim_free(world.sim);
	}
}

static void elections_and_one_bad_node_cost_nothing(void **state)
{
	(void)state;
	begin("lan_fast", 3, 0);
	run_for(60);
	for (uint32_t i = 0; i < 6; i++) {
		sim_elect(world.sim, i % 3);
		expect_narrow_for(5);
	}
	pledge_restart(&world.hosts[0].pledges, host_now(0)->raw_ns);
	run_for(1);
	expect_narrow_for(15);
	world.steered = false;
	set_wall(0, 86400 * NS_PER_SEC);
	run_for(30);
	assert_in_range(world.hosts[1].bound.bound_ns, 1, NS_PER_MS);
	set_wall(0, -86400 * NS_PER_SEC);
	expect_narrow_for(5);
	world.sim->nodes[0].cut = true;
	run_for(5);
	assert_true(!world.hosts[0].bounded && world.hosts[1].bounded);
	assert_in_range(world.hosts[1].bound.bound_ns, 1, NS_PER_MS);
	sim_free(world.sim);
}

static void restarts_in_turn_stay_narrow(void **state)
{
	(void)state;
	begin("idle", 3, 0);
	run_for(25);
	for (uint32_t i = 1; i < 3; i++) {
		sim_stop(world.sim, i);
		start_daemon(i);
		run_for(3);
		expect_narrow_for(12);
	}
	sim_free(world.sim);
}

static void restarts_in_turn_keep_the_order(void **state)
{
	(void)state;
	begin("lan_fast", 3, 0);
	run_for(20);
	world.steered = false;
	for (uint32_t i = 0; i < 3; i++)
		set_wall(i, -3600 * NS_PER_SEC);
	for (uint32_t i = 0; i < 3; i++) {
		start_daemon(i);
		run_for(12);
		assert_true(world.hosts[i].bounded);
	}
	/* A disruption keeps the floor, even if it strikes all nodes. */
	for (uint32_t i = 0; i < 3; i++)
		set_wall(i, 3600 * NS_PER_SEC);
	run_for(15);
	sim_stop(world.sim, 0);
	for (uint32_t i = 1; i < 3; i++) {
		pledge_restart(&world.hosts[i].pledges, host_now(i)->raw_ns);
		set_wall(i, -3600 * NS_PER_SEC);
	}
	run_for(12);
	assert_true(world.hosts[1].bounded);
	sim_free(world.sim);
}

/* Host 0 is cut off and then killed, while the others leave its time. */
static void a_stale_segment_stays_in_order(void **state)
{
	(void)state;
	for (uint32_t way = 0; way < 12; way++) {
		begin("lan_fast", 3, way);
		run_for(15);
		world.steered = false;
		world.sim->nodes[0].cut = true;
		for (uint32_t i = 1; i < 3; i++) {
			if (way % 3 == 0)
				start_daemon(i);
			if (way % 3 == 1)
				world.hosts[i].misjudged_ppb =
					host_now(i)->rate_ppb = PPB / 10;
			set_wall(i, way % 3 == 1 ? 0 : NS_PER_SEC);
		}
		run_for(way);
		sim_stop(world.sim, 0);
		run_for(12);
		sim_free(world.sim);
	}
}

/* The clients' margins would hide these errors. The question or the answer
 * takes 10 ms, and the raw clock of the asked node is 5 % slow or fast. */
static void a_heard_pledge_covers_the_told_one(void **state)
{
	const int64_t at_ns = PLEDGE_LIFE_NS;
	uint8_t image[PLEDGE_BYTES];

	(void)state;
	begin("lan_fast", 3, 0);
	struct timesync_config alone = world.sim->nodes[1].config;

	alone.peer_count = 0;
	struct timesync *single = timesync_new(&alone, 0);

	for (int way = 0; way < 4; way++) {
		const int64_t t1_ns = at_ns - (way % 2 ? 10 * NS_PER_MS : 0);
		struct pledges told = {0}, heard = {0};

		pledge_renew(&told, single, at_ns, 1000 * NS_PER_SEC, 0);
		assert_true(pledge_tell(&told, at_ns, at_ns, image));
		pledge_hear(&heard, core_of(0), 2, t1_ns, t1_ns,
			    (struct bytes){image, sizeof(image) - 1});
		assert_int_equal(heard.heard[0].node, 0);
		for (uint32_t node = 2; node <= 3; node++)
			pledge_hear(&heard, core_of(0), node, t1_ns,
				    t1_ns + 10 * NS_PER_MS,
				    (struct bytes){image, sizeof(image)});
		const struct timesync_clock clock = pledge_clock(
			&heard, core_of(0), at_ns + 10 * NS_PER_MS);

		for (int64_t ns = 10 * NS_PER_MS; ns <= NS_PER_SEC; ns *= 10)
			assert_true(interval_contains(
				timesync_clock_at(&clock, at_ns + ns),
				1000 * NS_PER_SEC + ns +
					(way < 2 ? -ns : ns) / 20));
	}
	timesync_free(single);
	sim_free(world.sim);
}

/* From 0.1 ms to 6.5 s, either way. */
static int64_t draw_step_ns(void)
{
	const int64_t size_ns = 100 * NS_PER_US << draw(17);

	return draw(2) ? size_ns : -size_ns;
}

static void disturb(uint32_t i)
{
	struct sim *sim = world.sim;
	const int64_t step_ns = draw_step_ns();

	switch (draw(14)) {
	case 0:
		sim->nodes[i].cut = true;
		break;
	case 1:
		world.hosts[i].unheard = draw(1u << sim->count);
		break;
	case 2:
		/* Most nodes keep running, so the floor is never forgotten. */
		if (core_of(i) != NULL && i < (sim->count - 1) / 2)
			sim_stop(sim, i);
		break;
	case 3:
		set_wall(i, step_ns);
		break;
	case 4:
		for (uint32_t k = 0; k < sim->count; k++)
			set_wall(k, step_ns);
		break;
	case 5:
		if (world.scenario.pool > 0)
			sim->pool.leapt_ns += step_ns;
		else
			sim_elect(sim, i);
		break;
	case 6:
		world.hosts[i].misjudged_ppb = step_ns / 100;
		break;
	case 7:
		pledge_restart(&world.hosts[i].pledges, host_now(i)->raw_ns);
		break;
	default:
		sim->nodes[i].cut = false;
		world.hosts[i].unheard = 0;
		world.hosts[i].misjudged_ppb = 0;
		if (core_of(i) == NULL)
			start_daemon(i);
	}
}

static void storms_cause_no_miss(void **state)
{
	(void)state;
	tally = (struct tally){0};
	for (uint64_t seed = 0; seed < 12 * seeds; seed++) {
		begin(seed % 4 < 2 ? "pool_wan" : "lan_fast",
		      3 + (uint32_t)(seed % 3), seed);
		world.scenario.loss = 0.02;
		world.scenario.down_delay_us = 2000.0 * draw(2);
		for (int fault = 0; fault < 60; fault++) {
			run_for(draw(12));
			disturb(draw(world.sim->count));
		}
		sim_free(world.sim);
	}
	tell_tally("storms");
	assert_true(tally.readings > tally.unknown);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lan_with_public_servers_is_within_1_ms),
		cmocka_unit_test(elections_and_one_bad_node_cost_nothing),
		cmocka_unit_test(restarts_in_turn_stay_narrow),
		cmocka_unit_test(restarts_in_turn_keep_the_order),
		cmocka_unit_test(a_stale_segment_stays_in_order),
		cmocka_unit_test(a_heard_pledge_covers_the_told_one),
		cmocka_unit_test(storms_cause_no_miss),
	};

	if (argc > 1)
		seeds = strtoull(argv[1], NULL, 10);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
