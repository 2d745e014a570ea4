/* The polling rule: who is asked how often, for which bound. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/param.h>

#include "common/units.h"
#include "timesyncd/core/timesync.h"

#define MASTER	1u
#define WITNESS 3u
#define WAY_NS	(2 * NS_PER_US)
/* From T3 to the departure, which only a follow-up tells. */
#define SEAL_NS (30 * NS_PER_US)

/* Node 2 of three. All raw clocks are the same, and cluster time is raw. */
struct host {
	struct timesync *core;
	int64_t raw_ns, deadline_ns;
	int64_t way_ns;
	bool due[WITNESS + 1];
	uint32_t requests[WITNESS + 1], follow_ups[WITNESS + 1];
	int64_t widest_ns;
};

static void step(struct host *host, struct timesync_event event)
{
	struct interval at = timesync_clock_ends_at(timesync_clock(host->core),
						    host->raw_ns);
	struct timesync_effects effects;

	if (!interval_is_empty(at)) {
		assert_true(interval_contains(at, host->raw_ns));
		host->widest_ns =
			MAX(host->widest_ns, (at.high_ns - at.low_ns) / 2);
	}
	event.raw_ns = host->raw_ns;
	timesync_step(host->core, &event, &effects);
	host->deadline_ns = effects.deadline_ns;
	for (uint32_t i = 0; i < effects.ask_count; i++)
		host->due[effects.ask[i]] = true;
}

static void exchange(struct host *host, uint32_t peer)
{
	bool follow_up = timesync_wants_follow_up(host->core, peer);
	struct timesync_event event = {.type = TIMESYNC_EV_REPLY};

	event.reply = (struct timesync_exchange){
		.peer = peer,
		.t1_ns = host->raw_ns,
		.t2_ns = host->raw_ns + host->way_ns,
		.t3_ns = host->raw_ns + host->way_ns,
		.t4_ns = host->raw_ns + 2 * host->way_ns + SEAL_NS,
		.server_boot = 1,
		.server_clock = {.quality = TIMESYNC_SYNCED,
				 .epoch = 1,
				 .asof_ns = host->raw_ns,
				 .bound_ns = peer == MASTER ? 0 : NS_PER_MS,
				 .stratum = peer == MASTER ? 1 : 2,
				 .void_after_ns = INT64_MAX},
	};
	host->due[peer] = false;
	host->requests[peer]++;
	host->raw_ns = event.reply.t4_ns;
	step(host, event);
	if (!follow_up)
		return;
	host->follow_ups[peer]++;
	event.type = TIMESYNC_EV_FOLLOW_UP;
	event.reply.t3_ns += SEAL_NS;
	step(host, event);
}

/* Counts from zero. */
static void run(struct host *host, int64_t for_ns)
{
	int64_t until_ns = host->raw_ns + for_ns;

	host->widest_ns = 0;
	host->requests[MASTER] = host->requests[WITNESS] = 0;
	host->follow_ups[MASTER] = host->follow_ups[WITNESS] = 0;
	while (host->raw_ns < until_ns) {
		if (host->due[MASTER] || host->due[WITNESS]) {
			exchange(host, host->due[MASTER] ? MASTER : WITNESS);
			continue;
		}
		host->raw_ns = MAX(host->raw_ns, host->deadline_ns);
		step(host, (struct timesync_event){.type = TIMESYNC_EV_TICK});
	}
}

static struct timesync_config defaults(void)
{
	return (struct timesync_config){
		.self = 2,
		.peers = {MASTER, WITNESS},
		.peer_count = 2,
		.sync_interval_ns = 60 * NS_PER_SEC,
		.min_peers = 3,
		.max_peers = 5,
		.timeout_ns = NS_PER_SEC,
		.drift_threshold = 0.1,
		.adjustment_rate = 0.1,
		.history_size = 10,
		.max_rate_ppb = 200000,
		.max_slew_ppb = 500000,
		.max_correction_ns = 250 * NS_PER_MS,
		.target_bound_ns = NS_PER_MS,
		.busy_bound_ns = 100 * NS_PER_US,
		.void_after_ns = 600 * NS_PER_SEC,
		.max_rtt_ns = 500 * NS_PER_MS,
		.precision_ns = 30,
	};
}

static struct host settled(struct timesync_config config, int64_t way_ns)
{
	struct host host = {.raw_ns = NS_PER_SEC, .way_ns = way_ns};

	host.core = timesync_new(&config, host.raw_ns);
	assert_non_null(host.core);
	step(&host,
	     (struct timesync_event){.type = TIMESYNC_EV_EPOCH,
				     .epoch = {.leader = MASTER, .epoch = 1}});
	run(&host, 12 * NS_PER_SEC);
	return host;
}

static void set_busy(struct host *host, bool busy)
{
	step(host,
	     (struct timesync_event){.type = TIMESYNC_EV_DEMAND, .busy = busy});
}

static void load_speeds_up_the_master_alone_and_only_meanwhile(void **state)
{
	(void)state;
	struct host host = settled(defaults(), WAY_NS);

	set_busy(&host, true);
	run(&host, NS_PER_SEC / 2);
	run(&host, 50 * NS_PER_SEC);
	assert_in_range(host.widest_ns, 90 * NS_PER_US, 100 * NS_PER_US);
	assert_int_equal(host.follow_ups[MASTER], host.requests[MASTER]);
	assert_in_range(host.requests[WITNESS], 9, 12);
	assert_int_equal(host.follow_ups[WITNESS], 0);

	set_busy(&host, false);
	run(&host, 10 * NS_PER_SEC);
	run(&host, 50 * NS_PER_SEC);
	assert_in_range(host.requests[MASTER], 9, 12);
	assert_int_equal(host.follow_ups[MASTER], 0);
	timesync_free(host.core);
}

static void a_follow_up_narrows_the_bound_at_once(void **state)
{
	(void)state;
	struct timesync_config config = defaults();

	config.target_bound_ns = 10 * NS_PER_US;

	struct host host = settled(config, WAY_NS);

	run(&host, 5 * NS_PER_SEC);
	assert_true(host.widest_ns < 11 * NS_PER_US);
	assert_in_range(host.requests[MASTER], 120, 150);
	assert_in_range(host.requests[WITNESS], 9, 11);
	timesync_free(host.core);
}

static void a_bound_out_of_reach_costs_a_limited_rate(void **state)
{
	(void)state;
	struct timesync_config config = defaults();
	struct host far = settled(config, 15 * NS_PER_MS);

	set_busy(&far, true);
	run(&far, 2000 * NS_PER_SEC); /* until the rate is known */
	run(&far, 200 * NS_PER_SEC);
	assert_in_range(far.requests[MASTER], 9, 12);
	assert_int_equal(far.follow_ups[MASTER], 0);
	timesync_free(far.core);

	config.target_bound_ns = NS_PER_US;

	struct host near = settled(config, WAY_NS);

	run(&near, 2 * NS_PER_SEC);
	assert_in_range(near.requests[MASTER], 190, 201);
	timesync_free(near.core);
}

static void an_external_server_is_not_asked_more_for_load(void **state)
{
	(void)state;
	struct timesync_config config = defaults();

	config.peer_gap_ns[0] = 2 * NS_PER_SEC;

	struct host host = settled(config, WAY_NS);

	set_busy(&host, true);
	run(&host, 30 * NS_PER_SEC);
	run(&host, 50 * NS_PER_SEC);
	assert_in_range(host.requests[MASTER], 9, 12);
	assert_int_equal(host.follow_ups[MASTER], 0);
	timesync_free(host.core);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			load_speeds_up_the_master_alone_and_only_meanwhile),
		cmocka_unit_test(a_follow_up_narrows_the_bound_at_once),
		cmocka_unit_test(a_bound_out_of_reach_costs_a_limited_rate),
		cmocka_unit_test(an_external_server_is_not_asked_more_for_load),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
