/* Node 3 has a thin link and lags, and then becomes part of the majority. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "common/units.h"
#include "tests/unit/raftd/cluster.h"

#define BACKLOG	 20
#define ENTRY_NS (400 * NS_PER_MS) /* four election timeouts */

static int setup(void **state)
{
	struct cluster *cluster = cluster_create(&(struct cluster_options){
		.node_count = 3,
		.election_timeout_ns = 100 * NS_PER_MS,
		.election_timeout_max_ns = 3 * NS_PER_SEC,
		.lease_ns = 50 * NS_PER_MS,
		.log_entries_max = 256,
		.inflight_entries_max = 2,
	});

	cluster_run(cluster, 8 * NS_PER_SEC);
	assert_int_equal(cluster_leader(cluster), 1);
	cluster_thin(cluster, 3, ENTRY_NS);
	for (int i = 0; i < BACKLOG; i++) {
		cluster_propose(cluster, 1, "old");
		cluster_settle(cluster);
	}
	*state = cluster;
	return 0;
}

static int teardown(void **state)
{
	cluster_destroy(*state);
	return 0;
}

static struct raft_read_done read_at(struct cluster *cluster, uint32_t node)
{
	const uint64_t before = cluster_last_read(cluster, node).id;

	cluster_read(cluster, node);
	cluster_settle(cluster);
	const struct raft_read_done done = cluster_last_read(cluster, node);

	assert_int_not_equal(done.id, before);
	assert_int_equal(done.err, RFS_ERR_OK);
	return done;
}

/* The leader stays, answers reads at `index`, and at last commits a write. */
static void expect_only_writes_wait(struct cluster *cluster, uint32_t leader,
				    uint64_t index, uint64_t limbo_term)
{
	const uint64_t term = cluster_view(cluster, leader).term;

	cluster_propose(cluster, leader, "new");
	const uint64_t written = cluster_last_proposal(cluster, leader).index;

	for (int i = 0; i < 3; i++) {
		cluster_run(cluster, NS_PER_SEC);
		for (uint32_t n = leader; n <= 3; n += 3 - leader) {
			const struct raft_read_done done = read_at(cluster, n);

			assert_int_equal(done.index, index);
			assert_int_equal(done.limbo_term, limbo_term);
			assert_true(cluster_view(cluster, n).catching_up);
		}
	}
	assert_true(cluster_committed(cluster) < written);
	cluster_run(cluster, BACKLOG * ENTRY_NS);
	assert_true(cluster_committed(cluster) >= written);
	assert_int_equal(cluster_view(cluster, leader).term, term);
	assert_false(cluster_view(cluster, leader).catching_up);
	assert_false(cluster_view(cluster, 3).catching_up);
}

static void a_slow_third_node_pauses_nobody(void **state)
{
	struct cluster *cluster = *state;

	cluster_run(cluster, NS_PER_SEC);
	cluster_propose(cluster, 1, "new");
	cluster_settle(cluster);
	assert_int_equal(cluster_committed(cluster),
			 cluster_last_proposal(cluster, 1).index);
	assert_false(cluster_view(cluster, 1).catching_up);
}

static void the_leader_stays_with_a_lagging_majority(void **state)
{
	struct cluster *cluster = *state;

	cluster_crash(cluster, 2);
	expect_only_writes_wait(cluster, 1, cluster_committed(cluster), 0);
}

static void elect_second(struct cluster *cluster)
{
	cluster_crash(cluster, 1);
	cluster_isolate(cluster, 1, true);
	cluster_thin(cluster, 3, ENTRY_NS);
	cluster_peer_lost(cluster, 2, 1);
	cluster_peer_lost(cluster, 3, 1);
	cluster_run(cluster, NS_PER_SEC);
	assert_int_equal(cluster_leader(cluster), 2);
}

static void a_new_leader_reads_before_its_first_commit(void **state)
{
	struct cluster *cluster = *state;

	elect_second(cluster);
	expect_only_writes_wait(cluster, 2, cluster_committed(cluster), 0);
}

/* Node 1 commits a command, and node 2 never hears of that. */
static void its_read_index_covers_the_limbo(void **state)
{
	struct cluster *cluster = *state;

	cluster_propose(cluster, 1, "unsettled");
	cluster_run(cluster, 3 * NS_PER_MS / 2);
	cluster_link(cluster, 1, 2, false);
	cluster_settle(cluster);
	const uint64_t index = cluster_committed(cluster);

	assert_int_equal(cluster_view(cluster, 2).commit_index, index - 1);
	elect_second(cluster);
	expect_only_writes_wait(cluster, 2, index,
				cluster_view(cluster, 2).term);
}

/* An answer to an overtaking heartbeat must not pass for that to the probe. */
static void a_new_leader_sends_little_twice(void **state)
{
	struct cluster *cluster = *state;
	const uint64_t before = cluster_entries_sent(cluster);

	elect_second(cluster);
	cluster_run(cluster, 2 * BACKLOG * ENTRY_NS);
	assert_int_equal(cluster_view(cluster, 3).commit_index,
			 cluster_view(cluster, 2).last_index);
	assert_in_range(cluster_entries_sent(cluster) - before, 1, BACKLOG + 8);
}

static void a_follower_that_only_answers_is_no_progress(void **state)
{
	struct cluster *cluster = *state;

	cluster_crash(cluster, 2);
	cluster_propose(cluster, 1, "new");
	cluster_run(cluster, 2 * NS_PER_SEC);
	assert_true(cluster_view(cluster, 1).catching_up);
	cluster_disk(cluster, 3, 1000 * NS_PER_SEC);
	cluster_run(cluster, 11 * NS_PER_SEC);
	assert_int_equal(cluster_leader(cluster), 1);
	assert_false(cluster_view(cluster, 1).catching_up);
	assert_false(cluster_view(cluster, 3).catching_up);
}

static void the_last_follower_may_be_silent_for_longer(void **state)
{
	struct cluster *cluster = *state;

	cluster_crash(cluster, 2);
	cluster_propose(cluster, 1, "new");
	cluster_run(cluster, NS_PER_SEC);
	cluster_link(cluster, 3, 1, false);
	cluster_run(cluster, 2 * NS_PER_SEC);
	assert_int_equal(cluster_leader(cluster), 1);
	cluster_run(cluster, 2 * NS_PER_SEC);
	assert_int_equal(cluster_leader(cluster), 0);
	assert_false(cluster_view(cluster, 1).catching_up);
}

/* Its link fills at the moment in which the other follower dies. */
static void so_may_a_follower_with_a_backlog(void **state)
{
	static char large[200 * KIB];
	struct cluster *cluster = *state;

	memset(large, 'x', sizeof(large) - 1);
	cluster_propose(cluster, 1, large);
	cluster_settle(cluster);
	cluster_crash(cluster, 2);
	cluster_link(cluster, 3, 1, false);
	cluster_run(cluster, 2 * NS_PER_SEC);
	assert_int_equal(cluster_leader(cluster), 1);
}

static void a_leader_that_is_cut_off_steps_down_soon(void **state)
{
	struct cluster *cluster = *state;

	cluster_isolate(cluster, 1, true);
	cluster_run(cluster, 400 * NS_PER_MS);
	assert_int_not_equal(cluster_view(cluster, 1).role, RAFT_LEADER);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_slow_third_node_pauses_nobody),
		TEST(the_leader_stays_with_a_lagging_majority),
		TEST(a_new_leader_reads_before_its_first_commit),
		TEST(its_read_index_covers_the_limbo),
		TEST(a_new_leader_sends_little_twice),
		TEST(a_follower_that_only_answers_is_no_progress),
		TEST(the_last_follower_may_be_silent_for_longer),
		TEST(so_may_a_follower_with_a_backlog),
		TEST(a_leader_that_is_cut_off_steps_down_soon),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
