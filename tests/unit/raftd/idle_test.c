/* A cluster without clients rests, and its next client ends the rest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "tests/unit/raftd/cluster.h"

#define TIMEOUT_NS (100 * NS_PER_MS)
#define REST_NS	   NS_PER_SEC

/* Node 1 leads, and a rest has just begun. */
static int setup(void **state)
{
	struct cluster *cluster = cluster_create(&(struct cluster_options){
		.node_count = 3,
		.election_timeout_ns = TIMEOUT_NS,
		.heartbeat_idle_ns = REST_NS,
		.lease_ns = 50 * NS_PER_MS,
		.log_entries_max = 64,
		.inflight_entries_max = 64,
		.max_rate_ppb = 200000,
	});

	cluster_run(cluster, 3 * NS_PER_SEC);
	for (uint64_t sent = cluster_messages(cluster);
	     sent == cluster_messages(cluster);)
		cluster_settle(cluster);
	cluster_settle(cluster);
	*state = cluster;
	return 0;
}

static int teardown(void **state)
{
	cluster_destroy(*state);
	return 0;
}

static uint64_t messages_in(struct cluster *cluster, int64_t ns)
{
	const uint64_t before = cluster_messages(cluster);

	cluster_run(cluster, ns);
	return cluster_messages(cluster) - before;
}

static void a_rest_costs_one_round_and_no_entry(void **state)
{
	const uint64_t committed = cluster_committed(*state);

	assert_int_equal(messages_in(*state, 10 * REST_NS), 10 * 4);
	assert_int_equal(cluster_committed(*state), committed);
	assert_int_equal(cluster_view(*state, 2).term, 1);
}

static void a_rest_does_not_count_as_silence(void **state)
{
	cluster_run(*state, 60 * REST_NS);
	assert_true(cluster_view(*state, 2).leader_silence_max_ns <
		    TIMEOUT_NS / 2);
	cluster_run(*state, REST_NS / 2);
	cluster_propose(*state, 1, "renews the leader's lease");
	cluster_settle(*state);
	cluster_read(*state, 2);
	cluster_settle(*state);
	assert_true(cluster_view(*state, 2).lease_valid);
}

static void a_client_of_any_node_ends_the_rest(void **state)
{
	for (uint32_t node = 1; node <= 3; node++) {
		assert_true(cluster_view(*state, 1).rest_ns > 0);
		cluster_needed(*state, node);
		cluster_settle(*state);
		for (uint32_t other = 1; other <= 3; other++)
			assert_int_equal(cluster_view(*state, other).rest_ns,
					 0);
		cluster_run(*state, 2 * RAFT_IDLE_AFTER_NS);
	}
	assert_int_equal(cluster_view(*state, 2).term, 1);
}

static void a_client_waits_one_timeout_for_a_new_leader(void **state)
{
	cluster_crash(*state, 1);
	cluster_needed(*state, 3);
	cluster_run(*state, 2 * TIMEOUT_NS);
	assert_int_not_equal(cluster_leader(*state), RAFT_NOBODY);
}

static void a_dead_leader_is_replaced_without_a_client(void **state)
{
	cluster_crash(*state, 1);
	cluster_run(*state, REST_NS + 2 * TIMEOUT_NS);
	assert_int_not_equal(cluster_leader(*state), RAFT_NOBODY);
}

static void a_lost_link_to_the_leader_needs_no_timeout(void **state)
{
	cluster_crash(*state, 1);
	cluster_peer_lost(*state, 2, 1);
	cluster_peer_lost(*state, 3, 1);
	cluster_run(*state, TIMEOUT_NS / 2);
	assert_int_not_equal(cluster_leader(*state), RAFT_NOBODY);
}

static void a_node_that_misses_the_leader_does_not_depose_it(void **state)
{
	cluster_run(*state, REST_NS / 2);
	cluster_link(*state, 1, 3, false);
	cluster_link(*state, 3, 1, false);
	cluster_peer_lost(*state, 3, 1);
	cluster_run(*state, 5 * REST_NS);
	assert_int_equal(cluster_view(*state, 2).term, 1);
}

static void a_heartbeat_without_an_answer_is_repeated(void **state)
{
	cluster_isolate(*state, 1, true);
	cluster_run(*state, REST_NS);
	cluster_isolate(*state, 1, false);
	cluster_run(*state, REST_NS);
	assert_int_equal(cluster_view(*state, 2).term, 1);
}

static void a_leader_that_is_cut_off_steps_down(void **state)
{
	cluster_isolate(*state, 1, true);
	cluster_run(*state, REST_NS + 3 * TIMEOUT_NS);
	assert_int_not_equal(cluster_view(*state, 1).role, RAFT_LEADER);
}

static void a_slow_learner_is_promoted_without_a_client(void **state)
{
	cluster_join(*state);
	cluster_filling(*state, 4, true);
	cluster_configure(*state, 1, RAFT_CHANGE_ADD, 4, RAFT_NOBODY);
	cluster_run(*state, 5 * REST_NS);
	assert_false(cluster_view(*state, 1).peers[3].voter);
	cluster_filling(*state, 4, false);
	cluster_run(*state, 2 * TIMEOUT_NS);
	assert_true(cluster_view(*state, 1).peers[3].voter);
}

static void an_unfit_leader_hands_over_without_a_client(void **state)
{
	cluster_run(*state, 10 * REST_NS + REST_NS / 2);
	cluster_host(*state, 1, RAFT_UNFIT_DISK_FULL);
	cluster_run(*state, REST_NS);
	assert_in_range(cluster_leader(*state), 2, 3);
}

static uint64_t lazy_messages_of_a_write(struct cluster *cluster)
{
	const uint64_t before = cluster_lazy_messages(cluster);

	cluster_propose(cluster, 1, "x");
	cluster_settle(cluster);
	return cluster_lazy_messages(cluster) - before;
}

static void only_idle_nodes_get_the_commit_index_lazily(void **state)
{
	assert_int_equal(lazy_messages_of_a_write(*state), 2);
	cluster_needed(*state, 2);
	assert_int_equal(lazy_messages_of_a_write(*state), 1);
	cluster_read(*state, 3);
	assert_int_equal(lazy_messages_of_a_write(*state), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_rest_costs_one_round_and_no_entry),
		TEST(a_rest_does_not_count_as_silence),
		TEST(a_client_of_any_node_ends_the_rest),
		TEST(a_client_waits_one_timeout_for_a_new_leader),
		TEST(a_dead_leader_is_replaced_without_a_client),
		TEST(a_lost_link_to_the_leader_needs_no_timeout),
		TEST(a_node_that_misses_the_leader_does_not_depose_it),
		TEST(a_heartbeat_without_an_answer_is_repeated),
		TEST(a_leader_that_is_cut_off_steps_down),
		TEST(a_slow_learner_is_promoted_without_a_client),
		TEST(an_unfit_leader_hands_over_without_a_client),
		TEST(only_idle_nodes_get_the_commit_index_lazily),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
