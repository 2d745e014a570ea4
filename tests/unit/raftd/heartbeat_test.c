/* The interval of heartbeats follows round trips and clocks, and costs no
 * election. The timeouts are those of the default configuration. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "tests/unit/raftd/cluster.h"

#define MS     NS_PER_MS
#define LAN_NS (2 * MS)
#define WAN_NS (300 * MS)

static int64_t rtt_ns;

/* Runs while each node measures its round trips, as raftd's pings do. */
static void run(struct cluster *cluster, int64_t ns)
{
	for (; ns > 0; ns -= 100 * MS) {
		for (uint32_t node = 1; node <= 3; node++)
			if (cluster_raft(cluster, node) != NULL)
				cluster_rtt(cluster, node, RAFT_RTT_ANSWERS,
					    rtt_ns);
		cluster_run(cluster, 100 * MS);
	}
}

/* The change is gradual, since a sudden one is an outage of that length. */
static void move_to(struct cluster *cluster, int64_t to_ns)
{
	while (rtt_ns != to_ns) {
		rtt_ns = to_ns < rtt_ns + 10 * MS ? to_ns : rtt_ns + 10 * MS;
		cluster_slow(cluster, (rtt_ns - LAN_NS) / 2);
		run(cluster, 200 * MS);
	}
	run(cluster, 10 * NS_PER_SEC);
}

static struct cluster *new_cluster(int64_t heartbeat_idle_ns)
{
	struct cluster *cluster = cluster_create(&(struct cluster_options){
		.node_count = 3,
		.election_timeout_ns = 50 * MS,
		.election_timeout_max_ns = 3 * NS_PER_SEC,
		.heartbeat_idle_ns = heartbeat_idle_ns,
		.lease_ns = 50 * MS,
		.log_entries_max = 64,
		.inflight_entries_max = 64,
		.max_rate_ppb = 200000,
	});

	rtt_ns = LAN_NS;
	cluster_run(cluster, 4 * NS_PER_SEC);
	run(cluster, 3 * NS_PER_SEC);
	assert_int_equal(cluster_leader(cluster), 1);
	return cluster;
}

static int setup(void **state)
{
	*state = new_cluster(0);
	return 0;
}

static int setup_idle(void **state)
{
	*state = new_cluster(400 * MS);
	return 0;
}

static int teardown(void **state)
{
	cluster_destroy(*state);
	return 0;
}

/* Node 1 still leads its first term, and nobody has suspected it. */
static void expect(struct cluster *cluster, int64_t interval_ns,
		   enum raft_heartbeat_from from)
{
	struct raft_view view = cluster_view(cluster, 1);

	assert_int_equal(view.role, RAFT_LEADER);
	assert_int_equal(view.term, 1);
	assert_int_equal(view.heartbeat_from, from);
	assert_int_equal(view.heartbeat_ns, interval_ns);
	assert_int_equal(cluster_view(cluster, 2).leader, 1);
	assert_int_equal(cluster_view(cluster, 2).heartbeat_ns, interval_ns);
}

static uint64_t messages_in(struct cluster *cluster, int64_t ns)
{
	const uint64_t before = cluster_messages(cluster);

	run(cluster, ns);
	return cluster_messages(cluster) - before;
}

static void a_voter_without_a_clock_halves_the_interval(void **state)
{
	uint64_t synced = messages_in(*state, 3 * NS_PER_SEC);

	expect(*state, 20 * MS, RAFT_HEARTBEAT_FLOOR);
	cluster_clock(*state, 3, false);
	run(*state, 3 * NS_PER_SEC);
	expect(*state, 10 * MS, RAFT_HEARTBEAT_UNSYNCED);
	assert_int_equal(cluster_view(*state, 1).heartbeat_node, 3);
	assert_in_range(messages_in(*state, 3 * NS_PER_SEC), 2 * synced - 8,
			2 * synced + 8);
	assert_int_equal(cluster_view(*state, 2).election_timeout_ns, 50 * MS);
	cluster_clock(*state, 3, true);
	run(*state, NS_PER_SEC);
	expect(*state, 20 * MS, RAFT_HEARTBEAT_FLOOR);
}

static void a_bound_wider_than_the_interval_halves_it(void **state)
{
	for (uint32_t node = 1; node <= 3; node++) {
		cluster_blur(*state, node, 19 * MS);
		run(*state, 200 * MS);
		expect(*state, 20 * MS, RAFT_HEARTBEAT_FLOOR);
		cluster_blur(*state, node, 21 * MS);
		run(*state, 200 * MS);
		expect(*state, 10 * MS, RAFT_HEARTBEAT_BOUND);
		cluster_blur(*state, node, 0);
	}
}

static void a_cluster_without_clocks_still_rests(void **state)
{
	uint64_t synced = messages_in(*state, 4 * NS_PER_SEC);

	for (uint32_t node = 1; node <= 3; node++)
		cluster_clock(*state, node, false);
	run(*state, 4 * NS_PER_SEC);
	expect(*state, 10 * MS, RAFT_HEARTBEAT_UNSYNCED);
	assert_int_equal(messages_in(*state, 4 * NS_PER_SEC), synced);
}

static void long_round_trips_make_heartbeats_rare(void **state)
{
	move_to(*state, WAN_NS);
	expect(*state, 600 * MS, RAFT_HEARTBEAT_NETWORK);
	assert_int_equal(messages_in(*state, 6 * NS_PER_SEC), 10 * 4);
	cluster_clock(*state, 3, false);
	run(*state, 4 * NS_PER_SEC);
	expect(*state, 300 * MS, RAFT_HEARTBEAT_UNSYNCED);
}

static void rare_heartbeats_leave_no_long_timeout_behind(void **state)
{
	move_to(*state, WAN_NS);
	move_to(*state, LAN_NS);
	expect(*state, 20 * MS, RAFT_HEARTBEAT_FLOOR);
	assert_true(cluster_view(*state, 2).election_timeout_ns < 100 * MS);
}

static void a_follower_waits_for_the_announced_interval(void **state)
{
	move_to(*state, WAN_NS);
	for (int i = 0; i < 100; i++)
		cluster_rtt(*state, 2, RAFT_RTT_ANSWERS, LAN_NS);
	assert_int_equal(cluster_view(*state, 2).election_timeout_ns,
			 1200 * MS);
}

static void a_node_that_is_down_counts_again_with_its_answer(void **state)
{
	cluster_crash(*state, 3);
	move_to(*state, WAN_NS);
	expect(*state, 600 * MS, RAFT_HEARTBEAT_NETWORK);
	cluster_restart(*state, 3);
	while (cluster_view(*state, 3).leader != 1)
		cluster_run(*state, MS);
	cluster_run(*state, WAN_NS / 2 + MS);
	assert_int_equal(cluster_view(*state, 1).heartbeat_ns, 20 * MS);
}

static void fail_over_takes_two_timeouts_at_most(void **state)
{
	move_to(*state, WAN_NS);
	assert_int_equal(cluster_view(*state, 2).election_timeout_ns,
			 3 * NS_PER_SEC);
	cluster_crash(*state, 1);
	run(*state, 6 * NS_PER_SEC + 3 * WAN_NS);
	assert_in_range(cluster_leader(*state), 2, 3);
}

/* Answers are 1.2 s apart, longer than a reader is usually missed after. */
static void rare_answers_make_no_reader_absent(void **state)
{
	struct cluster *cluster = cluster_create(&(struct cluster_options){
		.node_count = 3,
		.election_timeout_ns = 2 * NS_PER_SEC,
		.lease_ns = 50 * MS,
		.log_entries_max = 64,
		.inflight_entries_max = 64,
		.max_rate_ppb = 200000,
	});

	*state = cluster;
	cluster_run(cluster, 3 * NS_PER_SEC);
	cluster_read(cluster, 2);
	cluster_settle(cluster);

	const uint64_t committed = cluster_committed(cluster);

	cluster_run(cluster, 20 * NS_PER_SEC);
	assert_int_equal(cluster_committed(cluster), committed);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_voter_without_a_clock_halves_the_interval),
		TEST(a_bound_wider_than_the_interval_halves_it),
		cmocka_unit_test_setup_teardown(
			a_cluster_without_clocks_still_rests, setup_idle,
			teardown),
		TEST(long_round_trips_make_heartbeats_rare),
		TEST(rare_heartbeats_leave_no_long_timeout_behind),
		TEST(a_follower_waits_for_the_announced_interval),
		TEST(a_node_that_is_down_counts_again_with_its_answer),
		TEST(fail_over_takes_two_timeouts_at_most),
		cmocka_unit_test_teardown(rare_answers_make_no_reader_absent,
					  teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
