/* When the log is due for a snapshot, and when it may be cut to one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "raftd/compaction.h"

#define ENTRIES	    10
#define ENTRY_BYTES 1000

static const struct config by_bytes = {
	.raft = {.snapshot_after_bytes = 4 * ENTRY_BYTES,
		 .snapshot_after_entries = 1000},
};
static const struct config by_entries = {
	.raft = {.snapshot_after_bytes = 1000 * ENTRY_BYTES,
		 .snapshot_after_entries = 4},
};

/* A raft whose disk holds ENTRIES commands of ENTRY_BYTES. */
static struct raft *raft_with_log(void)
{
	static const uint8_t data[ENTRY_BYTES];
	static struct raft_entry entries[ENTRIES];
	const struct raft_restart restart = {
		.term = 1, .entries = entries, .entry_count = ENTRIES};
	const struct raft_config config = {
		.self = 1,
		.member_count = 1,
		.members = {{.id = 1, .voter = true}},
		.election_timeout_min_ns = 100 * NS_PER_MS,
		.election_timeout_max_ns = 200 * NS_PER_MS,
		.heartbeat_min_ns = 10 * NS_PER_MS,
		.inflight_entries_max = 64,
		.inflight_bytes_max = MIB,
		.log_entries_max = 1000,
		.log_bytes_max = GIB,
	};
	const struct raft_now now = {.raw_ns = NS_PER_SEC};

	for (uint64_t i = 0; i < ENTRIES; i++)
		entries[i] = (struct raft_entry){.index = i + 1,
						 .term = 1,
						 .kind = RAFT_ENTRY_COMMAND,
						 .data = data,
						 .bytes = ENTRY_BYTES};
	return raft_new(&config, &restart, &now);
}

static void a_log_is_due_by_its_bytes_or_its_entries(void **state)
{
	struct raft *raft = raft_with_log();
	struct compaction bytes = {0};
	struct compaction entries = {0};

	(void)state;
	assert_non_null(raft);
	assert_false(compaction_is_due(&bytes, &by_bytes, raft, 3, 1));
	assert_true(compaction_is_due(&bytes, &by_bytes, raft, 4, 1));
	assert_false(compaction_is_due(&entries, &by_entries, raft, 3, 1));
	assert_true(compaction_is_due(&entries, &by_entries, raft, 4, 1));
	raft_free(raft);
}

static void a_large_state_is_copied_less_often(void **state)
{
	struct raft *raft = raft_with_log();
	struct compaction large = {.snapshot_bytes = GIB,
				   .offered = {.index = 1}};
	struct raft_snapshot_meta meta;

	(void)state;
	assert_true(compaction_take_offer(&large, 1, &meta));
	assert_false(compaction_is_due(&large, &by_entries, raft, 16, 1));
	assert_true(compaction_is_due(&large, &by_entries, raft, 17, 1));
	assert_true(compaction_is_due(&large, &by_bytes, raft, 17, 1));
	raft_free(raft);
}

static void the_log_is_full_by_its_bytes_or_its_entries(void **state)
{
	const struct compaction compaction = {.snapshot_index = 50,
					      .counted_index = 60,
					      .log_bytes = 10 * KIB};
	struct config config = by_entries;

	(void)state;
	config.raft.log_bytes_max = MIB;
	assert_int_equal(compaction_full_index(&compaction, &config),
			 50 + 1024);
	config.raft.log_bytes_max = GIB;
	assert_int_equal(compaction_full_index(&compaction, &config),
			 50 + compaction_entries_max(&config));
}

static void storaged_is_asked_again_after_a_while(void **state)
{
	struct raft *raft = raft_with_log();
	struct compaction compaction = {.wanted_raw_ns = NS_PER_SEC};

	(void)state;
	assert_false(compaction_is_due(&compaction, &by_entries, raft, 5,
				       2 * NS_PER_SEC));
	assert_true(compaction_is_due(&compaction, &by_entries, raft, 5,
				      60 * NS_PER_SEC));
	raft_free(raft);
}

static void a_snapshot_counts_once_it_is_committed(void **state)
{
	struct compaction compaction = {
		.counted_index = 6, .log_bytes = 99, .offered = {.index = 7}};
	struct raft_snapshot_meta meta = {0};

	(void)state;
	assert_false(compaction_take_offer(&compaction, 6, &meta));
	assert_true(compaction_take_offer(&compaction, 7, &meta));
	assert_int_equal(meta.index, 7);
	assert_int_equal(compaction.snapshot_index, 7);
	assert_int_equal(compaction.log_bytes, 0);
	assert_false(compaction_take_offer(&compaction, 8, &meta));
}

static void an_older_snapshot_changes_nothing(void **state)
{
	struct compaction compaction = {.snapshot_index = 7, .log_bytes = 99};

	(void)state;
	compaction_installed(&compaction, 7);
	assert_int_equal(compaction.log_bytes, 99);
	compaction_installed(&compaction, 9);
	assert_int_equal(compaction.log_bytes, 0);
	assert_int_equal(compaction.counted_index, 9);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_log_is_due_by_its_bytes_or_its_entries),
		cmocka_unit_test(a_large_state_is_copied_less_often),
		cmocka_unit_test(the_log_is_full_by_its_bytes_or_its_entries),
		cmocka_unit_test(storaged_is_asked_again_after_a_while),
		cmocka_unit_test(a_snapshot_counts_once_it_is_committed),
		cmocka_unit_test(an_older_snapshot_changes_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
