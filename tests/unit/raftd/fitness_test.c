/* Who leads when links are bad, storageds hang, disks are slow, or nodes are
 * away (E17, U-3, U-4). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "tests/unit/raftd/cluster.h"

static uint32_t leader_after(struct cluster *cluster, int64_t ms)
{
	cluster_run(cluster, ms * NS_PER_MS);
	return cluster_leader(cluster);
}

static int setup(void **state)
{
	*state = cluster_create(
		&(struct cluster_options){.node_count = 3,
					  .log_entries_max = 256,
					  .inflight_entries_max = 16});
	assert_int_equal(leader_after(*state, 300), 1);
	return 0;
}

static int teardown(void **state)
{
	cluster_destroy(*state);
	return 0;
}

static void the_successor_has_good_links(void **state)
{
	cluster_host(*state, 1, RAFT_UNFIT_LINK);
	assert_int_equal(leader_after(*state, 3000), 1);
	cluster_host(*state, 3, RAFT_LINKS_GOOD);
	assert_int_equal(leader_after(*state, 1000), 3);
	assert_int_equal(
		raft_transfer_answer(cluster_raft(*state, 3), 1, false),
		RAFT_TRANSFER_UNFIT);
	assert_int_equal(raft_transfer_answer(cluster_raft(*state, 3), 1, true),
			 RAFT_TRANSFER_OK);
}

static void a_node_with_bad_links_leads_if_its_log_is_needed(void **state)
{
	cluster_host(*state, 2, RAFT_UNFIT_LINK);
	cluster_isolate(*state, 3, true);
	cluster_propose(*state, 1, "a");
	cluster_settle(*state);
	cluster_crash(*state, 1);
	cluster_isolate(*state, 3, false);
	assert_int_equal(leader_after(*state, 2000), 2);
}

static void a_disk_that_freezes_again_is_left_soon(void **state)
{
	for (int i = 0; i < 5; i++) {
		cluster_host(*state, 1, RAFT_UNFIT_HUNG);
		assert_int_equal(leader_after(*state, 1200), 2);
		cluster_host(*state, 1, 0);
		cluster_transfer(*state, leader_after(*state, 5000), 1);
		assert_int_equal(leader_after(*state, 200), 1);
	}
}

static uint64_t hand_overs(struct cluster *cluster)
{
	uint64_t count = 0;

	for (uint32_t node = 1; node <= 3; node++)
		count += cluster_view(cluster, node).counters.handed_over;
	return count;
}

/* The host reports a hang for so long, and then five seconds of peace. */
static void hang(struct cluster *cluster, uint32_t node, uint32_t role,
		 int64_t ms)
{
	cluster_host(cluster, node, role | RAFT_UNFIT_HUNG);
	cluster_run(cluster, ms * NS_PER_MS);
	cluster_host(cluster, node, role);
	cluster_run(cluster, 5 * NS_PER_SEC);
}

static void hangs_of_all_nodes_pass_the_lead_round_once(void **state)
{
	for (int i = 0; i < 40; i++)
		hang(*state, cluster_leader(*state), 0, 700 + i % 4 * 200);
	assert_in_range(hand_overs(*state), 2, 3);

	const uint32_t hung = cluster_leader(*state);

	cluster_host(*state, hung, RAFT_UNFIT_HUNG);
	assert_int_not_equal(leader_after(*state, 3500), hung);
}

static void long_hangs_of_all_nodes_are_learnt_too(void **state)
{
	for (int i = 0; i < 9; i++)
		hang(*state, cluster_leader(*state), 0, 8000);
	const uint64_t before = hand_overs(*state);

	for (int i = 0; i < 9; i++)
		hang(*state, cluster_leader(*state), 0, 8000);
	assert_int_equal(hand_overs(*state), before);
}

static void a_node_that_never_hung_is_preferred(void **state)
{
	hang(*state, 2, 0, 2000);
	cluster_host(*state, 1, RAFT_UNFIT_HUNG);
	assert_int_equal(leader_after(*state, 200), 3);
}

static void one_long_hang_delays_little_and_is_forgotten(void **state)
{
	hang(*state, 2, 0, 60000);
	hang(*state, 3, 0, 60000);
	cluster_host(*state, 1, RAFT_UNFIT_HUNG);
	assert_int_equal(leader_after(*state, 4700), 2);
	cluster_host(*state, 1, 0);
	assert_int_equal(leader_after(*state, 1200000), 2);
	cluster_host(*state, 2, RAFT_UNFIT_HUNG);
	assert_int_not_equal(leader_after(*state, 200), 2);
}

static void a_sound_witness_does_not_keep_the_lead_moving(void **state)
{
	cluster_host(*state, 3, RAFT_UNFIT_WITNESS);
	for (int i = 0; i < 20; i++) {
		cluster_host(*state, 1, RAFT_UNFIT_HUNG);
		cluster_host(*state, 2, RAFT_UNFIT_HUNG);
		cluster_run(*state, NS_PER_SEC);
		cluster_host(*state, 1, 0);
		cluster_host(*state, 2, 0);
		assert_int_not_equal(leader_after(*state, 6000), 3);
	}
	assert_in_range(hand_overs(*state), 1, 3);
}

static void write_for(struct cluster *cluster, int64_t ms, int64_t every_ms)
{
	for (; ms > 0; ms -= every_ms) {
		if (cluster_leader(cluster) != 0)
			cluster_propose(cluster, cluster_leader(cluster), "a");
		cluster_run(cluster, every_ms * NS_PER_MS);
	}
}

/* The pauses are 5, 10, 20 and 40 s, whichever node leads. */
static void the_successor_inherits_the_pause(void **state)
{
	for (int i = 0; i < 30; i++) {
		const uint32_t slow = cluster_leader(*state);

		cluster_disk(*state, slow, 900 * NS_PER_MS);
		write_for(*state, 1200, 400);
		cluster_disk(*state, slow, NS_PER_MS);
		write_for(*state, 2800, 400);
	}
	assert_in_range(hand_overs(*state), 3, 5);

	const uint32_t gone = cluster_leader(*state);

	cluster_host(*state, gone, RAFT_UNFIT_UNSERVED);
	assert_int_not_equal(leader_after(*state, 200), gone);
}

/* Node 2 leads, and its next in line has not run since before the election. */
static void elect_without_node_3(struct cluster *cluster)
{
	cluster_crash(cluster, 3);
	cluster_transfer(cluster, 1, 2);
	assert_int_equal(leader_after(cluster, 20), 2);
}

static void an_unfit_leader_chooses_no_node_that_is_down(void **state)
{
	elect_without_node_3(*state);
	cluster_host(*state, 1, RAFT_UNFIT_HUNG);
	cluster_run(*state, 100 * NS_PER_MS);
	cluster_host(*state, 2, RAFT_UNFIT_HUNG);
	assert_int_equal(leader_after(*state, 1000), 2);
	assert_int_equal(hand_overs(*state), 0);
}

/* Without the rule the node that is down goes first, as it is no witness. */
static void a_leader_that_stops_chooses_no_node_that_is_down(void **state)
{
	cluster_host(*state, 1, RAFT_UNFIT_WITNESS);
	elect_without_node_3(*state);
	cluster_transfer(*state, 2, RAFT_NOBODY);
	assert_int_equal(leader_after(*state, 20), 1);
}

static void a_witness_chooses_no_node_that_is_down(void **state)
{
	cluster_host(*state, 1, RAFT_UNFIT_DISK_FULL);
	cluster_host(*state, 2, RAFT_UNFIT_WITNESS);
	elect_without_node_3(*state);
	assert_int_equal(leader_after(*state, 2000), 2);
	assert_int_equal(cluster_view(*state, 2).counters.handed_over, 0);
}

static void a_removed_leader_chooses_no_node_that_is_down(void **state)
{
	cluster_join(*state);
	cluster_configure(*state, 1, RAFT_CHANGE_ADD, 4, 0);
	cluster_run(*state, NS_PER_SEC);
	cluster_crash(*state, 2);
	cluster_host(*state, 3, RAFT_UNFIT_UNSERVED);
	cluster_host(*state, 4, RAFT_UNFIT_UNSERVED);
	cluster_clock(*state, 3, false);
	cluster_clock(*state, 4, false);
	cluster_run(*state, 3 * NS_PER_SEC);
	cluster_configure(*state, 1, RAFT_CHANGE_REMOVE, 1, 0);
	cluster_run(*state, 30 * NS_PER_MS);
	assert_int_equal(cluster_view(*state, 1).transfer_to, 3);
}

/* Node 4 joins with a disk that keeps it a second behind a steady writer. */
static bool lagging_learner_comes_to_vote(struct cluster *cluster,
					  uint32_t condition)
{
	cluster_join(cluster);
	cluster_host(cluster, 4, condition);
	cluster_disk(cluster, 4, NS_PER_SEC);
	cluster_configure(cluster, 1, RAFT_CHANGE_ADD, 4, 0);
	write_for(cluster, 10000, 100);
	return cluster_view(cluster, 1).peers[3].voter;
}

static void a_witness_may_come_to_vote_while_it_lags(void **state)
{
	assert_true(lagging_learner_comes_to_vote(*state, RAFT_UNFIT_WITNESS));
}

static void a_data_node_may_not_come_to_vote_while_it_lags(void **state)
{
	assert_false(lagging_learner_comes_to_vote(*state, 0));
}

static enum raft_transfer answer(struct cluster *cluster, uint32_t to)
{
	return raft_transfer_answer(
		cluster_raft(cluster, cluster_leader(cluster)), to, false);
}

static void a_transfer_waits_for_the_first_answer(void **state)
{
	elect_without_node_3(*state);
	assert_int_equal(answer(*state, 1), RAFT_TRANSFER_OK);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_EARLY);
	cluster_run(*state, NS_PER_SEC);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_SILENT);
}

static void a_partition_is_no_disk_time(void **state)
{
	for (int i = 0; i < 2; i++) {
		/* First the leader, so that the term is new, then a follower.
		 */
		cluster_isolate(*state, 1, true);
		cluster_run(*state, 500 * NS_PER_MS);
		write_for(*state, 2500, 25);
		cluster_isolate(*state, 1, false);
		assert_int_equal(leader_after(*state, 200), 3);
		assert_int_equal(answer(*state, 1), RAFT_TRANSFER_OK);
		assert_true(cluster_view(*state, 3).peers[0].disk_ns <
			    5 * NS_PER_MS);
	}
}

static void a_node_that_catches_up_is_behind_and_not_slow(void **state)
{
	cluster_crash(*state, 3);
	write_for(*state, 2000, 10);
	cluster_disk(*state, 3, 100 * NS_PER_MS);
	cluster_restart(*state, 3);
	write_for(*state, 900, 50);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_BEHIND);
	cluster_run(*state, 1500 * NS_PER_MS);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_OK);
	write_for(*state, 1000, 200);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_SLOW);
}

static void a_slow_disk_shows_after_a_silence_under_steady_writes(void **state)
{
	cluster_disk(*state, 3, 800 * NS_PER_MS);
	cluster_isolate(*state, 3, true);
	write_for(*state, 500, 50);
	cluster_isolate(*state, 3, false);
	write_for(*state, 600, 50);
	for (int i = 0; i < 60; i++) {
		assert_int_not_equal(answer(*state, 3), RAFT_TRANSFER_OK);
		write_for(*state, 50, 50);
	}
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_SLOW);
}

static void a_slow_disk_is_forgiven_by_one_write_or_by_time(void **state)
{
	for (int i = 0; i < 2; i++) {
		cluster_disk(*state, 3, 200 * NS_PER_MS);
		write_for(*state, 3000, 300);
		assert_int_equal(answer(*state, 3), RAFT_TRANSFER_SLOW);
		cluster_disk(*state, 3, NS_PER_MS);
		if (i == 0)
			write_for(*state, 50, 50);
		else
			cluster_run(*state, 5 * NS_PER_SEC);
		assert_int_equal(answer(*state, 3), RAFT_TRANSFER_OK);
	}
}

static void one_late_write_is_no_slow_disk(void **state)
{
	cluster_disk(*state, 3, 200 * NS_PER_MS);
	write_for(*state, 100, 100);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_OK);
	cluster_run(*state, 200 * NS_PER_MS);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_OK);
	cluster_disk(*state, 3, 10 * NS_PER_SEC);
	write_for(*state, 600, 600);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_SLOW);
}

static void distance_is_no_disk_time(void **state)
{
	cluster_slow(*state, 15 * NS_PER_MS);
	write_for(*state, 10000, 100);
	assert_int_equal(answer(*state, 3), RAFT_TRANSFER_OK);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(the_successor_has_good_links),
		TEST(a_node_with_bad_links_leads_if_its_log_is_needed),
		TEST(a_disk_that_freezes_again_is_left_soon),
		TEST(hangs_of_all_nodes_pass_the_lead_round_once),
		TEST(long_hangs_of_all_nodes_are_learnt_too),
		TEST(a_node_that_never_hung_is_preferred),
		TEST(one_long_hang_delays_little_and_is_forgotten),
		TEST(a_sound_witness_does_not_keep_the_lead_moving),
		TEST(the_successor_inherits_the_pause),
		TEST(an_unfit_leader_chooses_no_node_that_is_down),
		TEST(a_leader_that_stops_chooses_no_node_that_is_down),
		TEST(a_witness_chooses_no_node_that_is_down),
		TEST(a_removed_leader_chooses_no_node_that_is_down),
		TEST(a_witness_may_come_to_vote_while_it_lags),
		TEST(a_data_node_may_not_come_to_vote_while_it_lags),
		TEST(a_transfer_waits_for_the_first_answer),
		TEST(a_partition_is_no_disk_time),
		TEST(a_node_that_catches_up_is_behind_and_not_slow),
		TEST(a_slow_disk_shows_after_a_silence_under_steady_writes),
		TEST(a_slow_disk_is_forgiven_by_one_write_or_by_time),
		TEST(one_late_write_is_no_slow_disk),
		TEST(distance_is_no_disk_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
