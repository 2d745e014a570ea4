/* A follower that commits do not need gets its entries in batches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "tests/raftd/cluster.h"

#define ONE_WAY_NS (50 * NS_PER_US)
#define WRITE_NS   (250 * NS_PER_US) /* two messages and a disk take 200 */
#define HELD_NS	   (3 * NS_PER_MS)

/* Propose a command; true if it is committed WRITE_NS later. */
static bool write_is_quick(struct cluster *cluster)
{
	cluster_propose(cluster, 1, "x");
	cluster_run(cluster, WRITE_NS);
	return cluster_view(cluster, 1).commit_index >=
	       cluster_last_proposal(cluster, 1).index;
}

static uint32_t quick_writes(struct cluster *cluster, uint32_t count)
{
	uint32_t quick = 0;

	for (uint32_t i = 0; i < count; i++)
		quick += write_is_quick(cluster);
	return quick;
}

static bool lags(const struct cluster *cluster, uint32_t node)
{
	return cluster_view(cluster, node).last_index <
	       cluster_view(cluster, 1).last_index;
}

/* After how many of 40 writes the node lacks the entry. */
static uint32_t lagging_writes(struct cluster *cluster, uint32_t node)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < 40; i++) {
		(void)write_is_quick(cluster);
		count += lags(cluster, node);
	}
	return count;
}

static void write_until_lagging(struct cluster *cluster, uint32_t node)
{
	for (uint32_t i = 0; i < 4 && !lags(cluster, node); i++)
		assert_true(write_is_quick(cluster));
	assert_true(lags(cluster, node));
}

/* Node 1 leads a near cluster, and one client writes there without a pause. */
static struct cluster *busy_cluster(uint32_t node_count)
{
	struct cluster *cluster = cluster_create(&(struct cluster_options){
		.node_count = node_count,
		.heartbeat_idle_ns = NS_PER_SEC,
		.lease_ns = 50 * NS_PER_MS,
		.log_entries_max = 1024,
		.inflight_entries_max = 64,
		.max_rate_ppb = 200000,
	});

	cluster_slow(cluster, ONE_WAY_NS - NS_PER_MS);
	cluster_run(cluster, 3 * NS_PER_SEC);
	(void)quick_writes(cluster, 100);
	return cluster;
}

static int setup(void **state)
{
	*state = busy_cluster(3);
	return 0;
}

static int teardown(void **state)
{
	cluster_destroy(*state);
	return 0;
}

static void a_spare_saves_messages_and_delays_no_commit(void **state)
{
	const uint64_t before = cluster_messages(*state);

	/* Entry, answer and commit index for each follower would be 6. */
	assert_int_equal(quick_writes(*state, 40), 40);
	assert_in_range(cluster_messages(*state) - before, 40 * 3, 40 * 4);
	assert_int_equal(lagging_writes(*state, 2), 0);
	assert_in_range(lagging_writes(*state, 3), 30, 36);
}

static void five_nodes_have_two_spares(void **state)
{
	struct cluster *cluster = busy_cluster(5);
	uint32_t spares = 0;

	(void)state;
	assert_int_equal(quick_writes(cluster, 40), 40);
	for (uint32_t node = 2; node <= 5; node++)
		spares += lagging_writes(cluster, node) > 0;
	assert_int_equal(spares, 2);
	cluster_destroy(cluster);
}

static void the_last_entries_reach_a_spare_within_3_ms(void **state)
{
	write_until_lagging(*state, 3);
	cluster_run(*state, HELD_NS);
	assert_false(lags(*state, 3));
}

static void an_entry_after_a_pause_goes_to_all(void **state)
{
	cluster_settle(*state);
	assert_true(write_is_quick(*state));
	assert_false(lags(*state, 2) || lags(*state, 3));
}

static void the_spare_takes_over_from_a_silent_follower(void **state)
{
	write_until_lagging(*state, 3);
	cluster_isolate(*state, 2, true);
	(void)quick_writes(*state, HELD_NS / WRITE_NS);
	assert_int_equal(quick_writes(*state, 40), 40);
}

static void there_is_no_spare_beside_a_slower_leader(void **state)
{
	cluster_disk(*state, 1, NS_PER_MS);
	(void)quick_writes(*state, 60);
	assert_int_equal(quick_writes(*state, 40), 40);
}

static void set_disks(struct cluster *cluster, int64_t sync_ns)
{
	for (uint32_t node = 1; node <= 3; node++)
		cluster_disk(cluster, node, sync_ns);
}

static void there_is_no_spare_after_a_stall(void **state)
{
	cluster_settle(*state);
	set_disks(*state, 6 * NS_PER_MS);
	assert_false(write_is_quick(*state));
	cluster_settle(*state);
	set_disks(*state, 100 * NS_PER_US);
	for (int i = 0; i < 4; i++) {
		assert_true(write_is_quick(*state));
		assert_false(lags(*state, 2) || lags(*state, 3));
	}
}

static void a_follower_with_clients_is_no_spare(void **state)
{
	write_until_lagging(*state, 3);
	cluster_needed(*state, 3);
	assert_int_equal(lagging_writes(*state, 3), 0);
	assert_in_range(lagging_writes(*state, 2), 30, 36);
}

static void a_spare_is_last_in_line_for_an_election(void **state)
{
	const int64_t heartbeat_ns = cluster_view(*state, 1).heartbeat_ns;

	cluster_needed(*state, 3);
	cluster_run(*state, 3 * heartbeat_ns);
	assert_int_equal(cluster_view(*state, 2).rank, 1);
	write_until_lagging(*state, 2);
	cluster_run(*state, heartbeat_ns);
	assert_int_equal(cluster_view(*state, 2).rank, 2);
	cluster_run(*state, heartbeat_ns);
	assert_int_equal(cluster_view(*state, 2).rank, 1);
}

/* The lazy messages of a write, apart from those to node 2. */
static uint64_t lazy_receipts(struct cluster *cluster)
{
	(void)quick_writes(cluster, 4);
	if (!cluster_view(cluster, 2).has_clients)
		write_until_lagging(cluster, 2);

	const uint64_t before = cluster_lazy_messages(cluster);

	assert_true(write_is_quick(cluster));
	return cluster_lazy_messages(cluster) - before;
}

static void a_receipt_waits_only_if_the_commit_needs_the_disk(void **state)
{
	cluster_read(*state, 3);
	assert_int_equal(lazy_receipts(*state), 1);
	cluster_needed(*state, 2);
	assert_int_equal(lazy_receipts(*state), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_spare_saves_messages_and_delays_no_commit),
		cmocka_unit_test(five_nodes_have_two_spares),
		TEST(the_last_entries_reach_a_spare_within_3_ms),
		TEST(an_entry_after_a_pause_goes_to_all),
		TEST(the_spare_takes_over_from_a_silent_follower),
		TEST(there_is_no_spare_beside_a_slower_leader),
		TEST(there_is_no_spare_after_a_stall),
		TEST(a_follower_with_clients_is_no_spare),
		TEST(a_spare_is_last_in_line_for_an_election),
		TEST(a_receipt_waits_only_if_the_commit_needs_the_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
