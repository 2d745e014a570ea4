/* When the log is due for a checkpoint, and what the disk keeps of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "raftd/compaction.h"

static const struct config config = {
	.raft = {.snapshot_after_bytes = MIB,
		 .snapshot_after_entries = 100,
		 .segment_bytes = 8 * MIB},
	.storage.reserve_bytes = 64 * MIB,
};

static void a_log_is_due_by_its_bytes_or_its_entries(void **state)
{
	struct raft_view view = {
		.snapshot_index = 50, .commit_index = 51, .last_index = 149};

	(void)state;
	assert_false(compaction_is_due(&config, &view));
	view.last_index = 150;
	assert_true(compaction_is_due(&config, &view));
	view.last_index = 60;
	view.log_bytes = MIB;
	assert_true(compaction_is_due(&config, &view));
	view.commit_index = 50;
	assert_false(compaction_is_due(&config, &view));
}

static void storaged_is_asked_again_after_a_while(void **state)
{
	struct compaction compaction = {0};

	(void)state;
	assert_true(compaction_ask(&compaction, NS_PER_SEC));
	assert_false(compaction_ask(&compaction, 2 * NS_PER_SEC));
	assert_true(compaction_ask(&compaction, 60 * NS_PER_SEC));
}

static void a_snapshot_counts_once_it_is_committed(void **state)
{
	struct compaction compaction = {.offered = {.index = 7}};
	struct raft_snapshot_meta meta = {0};

	(void)state;
	assert_false(compaction_take_offer(&compaction, 6, &meta));
	assert_true(compaction_take_offer(&compaction, 7, &meta));
	assert_int_equal(meta.index, 7);
	assert_false(compaction_take_offer(&compaction, 8, &meta));
}

static void only_a_peer_that_advances_may_exceed_a_base(void **state)
{
	const int64_t day_ns = 86400 * NS_PER_SEC;
	const struct raft_view view = {.needed_index = 5, .catchup_index = 9};
	struct backlog_policy policy = compaction_backlog_policy(
		&config, &view, 3 * GIB, day_ns, day_ns);

	(void)state;
	assert_int_equal(policy.absent.index, 5);
	assert_int_equal(policy.absent.bytes_max, 3 * GIB);
	assert_true(policy.absent.free_bytes > 6 * GIB + 64 * MIB);
	assert_int_equal(policy.catching_up.index, 9);
	assert_int_equal(policy.catching_up.bytes_max, UINT64_MAX);
	assert_true(policy.catching_up.free_bytes > 3 * GIB + 64 * MIB);
	policy = compaction_backlog_policy(&config, &view, KIB, 0, day_ns);
	assert_int_equal(policy.absent.bytes_max, 192 * MIB);
	assert_int_equal(policy.catching_up.index, UINT64_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_log_is_due_by_its_bytes_or_its_entries),
		cmocka_unit_test(storaged_is_asked_again_after_a_while),
		cmocka_unit_test(a_snapshot_counts_once_it_is_committed),
		cmocka_unit_test(only_a_peer_that_advances_may_exceed_a_base),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
