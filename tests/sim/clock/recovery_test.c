/* Whole hosts (site.h) with the default options: how soon their clocks are
 * right again, and what they ask of a public server. All times are simulated.
 *
 *	recovery_test [TEST]
 *
 * TEST is a pattern of names, and also prints the hosts' logs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "shm/clockuse.h"
#include "tests/sim/clock/site.h"
#include "timesyncd/core/polling.h"
#include "timesyncd/core/reference.h"

#define S	 NS_PER_SEC
#define MS	 NS_PER_MS
#define RIGHT_NS (100 * MS)

static struct site site;
static bool tracing;
static uint32_t steps_back;

static void on_step(struct site_host *host, int64_t by_ns)
{
	(void)host;
	steps_back += by_ns < 0;
}

static void ignore_file(int64_t stamp_ns, int64_t file_ns)
{
	(void)stamp_ns;
	(void)file_ns;
}

static void run(int64_t for_ns)
{
	const int64_t end_ns = site.utc_ns + for_ns;

	while (site.utc_ns < end_ns)
		site_step(&site, end_ns);
}

static int end(void **state)
{
	(void)state;
	if (site.node_count > 0)
		site_end(&site);
	site.node_count = 0;
	return 0;
}

static void plan(uint32_t node_count, bool is_mesh, bool has_server)
{
	end(NULL);
	site = (struct site){.utc_ns = NTP_RELEASE_S * S + 20 * 86400 * S,
			     .node_count = node_count,
			     .is_mesh = is_mesh,
			     .has_server = has_server,
			     .is_public = true,
			     .uplink_ns = 20 * MS,
			     .target_bound_ms = 1,
			     .tracing = tracing,
			     .stepped = on_step,
			     .dated = ignore_file};
	prng_seed(&site.prng, node_count);
	site_begin(&site);
	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		site.hosts[i].oscillator_ppb = 10000 * (int64_t)i - 20000;
		site.hosts[i].policy =
			(struct site_policy){.steers = true,
					     .has_default_steps = true,
					     .max_change_ns = 86400 * S};
	}
}

/* Afterwards, step_limit is used up. */
static void begin(void)
{
	for (uint32_t i = 0; i < site.node_count; i++)
		site_boot(&site.hosts[i], 0);
	if (site.node_count > 1)
		site_boot(&site.hosts[SITE_FOLLOWER], 0);
	run(200 * S);
	steps_back = 0;
}

static int64_t error_ns(const struct site_host *host)
{
	return llabs(host->wall_ns - site.utc_ns);
}

/* The host's clock is right after within_ns, and stays so. */
static void expect_right(const struct site_host *host, int64_t within_ns)
{
	run(within_ns);
	for (int second = 0; second < 200; second++) {
		assert_in_range(error_ns(host), 0, RIGHT_NS);
		run(S);
	}
}

static void pause_host(struct site_host *host, int64_t for_ns, bool is_noticed)
{
	site_pause(host, for_ns, is_noticed);
	run(for_ns);
}

static void await_request(void)
{
	const uint32_t count = site.request_count;

	while (site.request_count == count)
		run(S / 10);
}

/* Each node in turn, so also the leader and the node that asks the server. */
static void peers_repair_a_noticed_pause_in_5_s(void **state)
{
	static const uint32_t hosts[] = {0, 1, 2, SITE_FOLLOWER};

	(void)state;
	for (int kind = 0; kind < 4; kind++) {
		plan(3, kind & 1, kind & 2);
		begin();
		for (int i = 0; i < 8; i++) {
			struct site_host *host = &site.hosts[hosts[i % 4]];

			pause_host(host, i < 4 ? 60 * S : 900 * MS, true);
			expect_right(host, 5 * S);
		}
		assert_int_equal(steps_back, 0);
	}
}

static void peers_repair_a_boot_in_5_s(void **state)
{
	static const int64_t off_ns[] = {900 * MS, -900 * MS, 60 * S, -60 * S};

	(void)state;
	for (int kind = 0; kind < 4; kind++) {
		plan(3, kind & 1, kind & 2);
		begin();
		for (int i = 0; i < 8; i++) {
			struct site_host *host =
				&site.hosts[i < 4 ? (uint32_t)i % 3
						  : SITE_FOLLOWER];

			site_shut_down(host);
			run(20 * S);
			site_boot(host, off_ns[i % 4]);
			expect_right(host, 5 * S);
		}
	}
}

static void a_public_server_repairs_pauses_and_boots_in_15_s(void **state)
{
	static const int64_t by_ns[] = {60 * S, 900 * MS, 3 * 86400 * S,
					10 * S};
	struct site_host *host = &site.hosts[0];

	(void)state;
	plan(1, true, true);
	begin();
	for (int i = 0; i < 4; i++) {
		pause_host(host, by_ns[i], true);
		expect_right(host, 15 * S);
	}
	assert_int_equal(steps_back, 0);
	for (int i = 0; i < 4; i++) {
		site_boot(host, i < 2 ? by_ns[i] : -by_ns[i - 2]);
		expect_right(host, 15 * S);
	}
}

static void nodes_that_were_paused_together_are_right_in_15_s(void **state)
{
	(void)state;
	for (int is_mesh = 0; is_mesh < 2; is_mesh++) {
		plan(3, is_mesh, true);
		begin();
		for (int round = 0; round < 2; round++) {
			for (uint32_t i = 0; i < 3; i++)
				site_pause(&site.hosts[i], 60 * S, true);
			run(75 * S);
			for (uint32_t i = 0; i < 3; i++)
				assert_in_range(error_ns(&site.hosts[i]), 0,
						RIGHT_NS);
			expect_right(&site.hosts[SITE_FOLLOWER], 0);
		}
	}
}

static void the_next_request_repairs_an_unnoticed_pause(void **state)
{
	struct site_host *host = &site.hosts[0];

	(void)state;
	plan(1, true, true);
	begin();
	for (int i = 0; i < 3; i++) {
		pause_host(host, 60 * S, false);
		await_request();
		expect_right(host, 8 * S);
	}
	assert_int_equal(steps_back, 0);
}

static void options_that_are_set_forbid_the_step(void **state)
{
	struct site_host *host = &site.hosts[0];

	(void)state;
	for (int option = 0; option < 2; option++) {
		plan(1, true, true);
		host->policy.has_default_steps = option == 0;
		host->policy.max_slew_ppm = option == 0 ? 500 : 0;
		host->policy.step_threshold_ns = S;
		host->policy.step_limit = 3;
		begin();
		pause_host(host, 60 * S, true);
		run(60 * S);
		assert_int_equal(host->step_count, 0);
		assert_in_range(error_ns(host), 56 * S, 60 * S);
	}
}

static uint32_t requests_in(int64_t for_ns)
{
	site.request_count = 0;
	run(for_ns);
	return site.request_count;
}

static void a_reader_on_any_host_shortens_the_rounds(void **state)
{
	static const uint32_t hosts[] = {0, 2, SITE_FOLLOWER};
	char path[80];

	(void)state;
	plan(3, true, true);
	site.target_bound_ms = 50;
	begin();
	run(4000 * S);
	for (int i = 0; i < 3; i++) {
		assert_in_range(requests_in(1300 * S), 1, 4);
		snprintf(path, sizeof(path), "%s/%s.run/" PUBLISH_FILE,
			 site.dir, site_name(&site.hosts[hosts[i]]));

		const int fd = open(path, O_RDONLY | O_CLOEXEC);

		assert_true(fd >= 0);
		clockuse_mark(fd);
		run(130 * S);
		assert_in_range(requests_in(1300 * S), 9, 11);
		close(fd);
		run(POLLING_READER_S * S + POLLING_READ_NS);
	}
}

static void a_dropped_flow_is_left_for_another_port(void **state)
{
	(void)state;
	for (int is_public = 0; is_public < 2; is_public++) {
		plan(1, true, true);
		site.is_public = is_public;
		begin();
		site.lost_port = site.request_port;
		for (int i = 0; i < 3; i++) {
			await_request();
			assert_int_equal(site.request_port != site.lost_port,
					 i == 2);
		}

		const uint16_t port = site.request_port;

		for (int second = 0; second < 600; second++) {
			run(S);
			assert_int_equal(site_page(&site.hosts[0]).epoch,
					 REFERENCE_EPOCH);
		}
		assert_int_equal(site.request_port, port);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(peers_repair_a_noticed_pause_in_5_s),
		cmocka_unit_test(peers_repair_a_boot_in_5_s),
		cmocka_unit_test(
			a_public_server_repairs_pauses_and_boots_in_15_s),
		cmocka_unit_test(
			nodes_that_were_paused_together_are_right_in_15_s),
		cmocka_unit_test(the_next_request_repairs_an_unnoticed_pause),
		cmocka_unit_test(options_that_are_set_forbid_the_step),
		cmocka_unit_test(a_reader_on_any_host_shortens_the_rounds),
		cmocka_unit_test(a_dropped_flow_is_left_for_another_port),
	};

	tracing = argc > 1;
	if (tracing)
		cmocka_set_test_filter(argv[1]);
	return cmocka_run_group_tests(tests, NULL, end);
}
