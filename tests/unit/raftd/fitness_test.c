/* Who leads when hosts report bad links or a hung storaged (E17, U-4). */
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

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(the_successor_has_good_links),
		TEST(a_node_with_bad_links_leads_if_its_log_is_needed),
		TEST(a_disk_that_freezes_again_is_left_soon),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
