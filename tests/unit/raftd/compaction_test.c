/* When the log is due for a snapshot, and when it may be cut to one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "raftd/compaction.h"
#include "raftd/core/internal.h"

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
			 50 + compaction_entries_max(&config, 0));
}

#define FILE_BYTES   240 /* in a snapshot */
#define CREATE_BYTES 110

static const struct config by_default = {
	.raft = {.snapshot_after_bytes = 64 * MIB,
		 .snapshot_after_entries = 100000},
};

/* Entries until a snapshot of that many files is followed by the next. The log
 * must have room for as many again, which come while it is made. */
static uint64_t entries_until_due(const struct config *config, uint64_t files,
				  uint64_t memory_bytes, uint64_t entry_bytes)
{
	struct raft *raft = raft_with_log();
	struct compaction compaction = {.snapshot_bytes = files * FILE_BYTES,
					.memory_bytes = memory_bytes};

	compaction_make_room(&compaction, config, raft);
	do {
		compaction.counted_index += 1000;
		compaction.log_bytes += 1000 * entry_bytes;
	} while (!compaction_is_due(&compaction, config, raft,
				    compaction.counted_index, 1));
	const uint64_t full = compaction_full_index(&compaction, config);

	assert_true(full >= 2 * compaction.counted_index);
	assert_true(raft->log.entries_max >= full);
	assert_true(raft->log.bytes_max >= full * entry_bytes);
	raft_free(raft);
	return compaction.counted_index;
}

static void snapshots_cost_the_same_for_each_entry_at_any_size(void **state)
{
	(void)state;
	for (uint64_t files = 2000000; files <= 18000000; files *= 3) {
		assert_in_range(entries_until_due(&by_default, files, 64 * GIB,
						  CREATE_BYTES),
				files / 3, files / 2);
		assert_in_range(entries_until_due(&by_default, files, 64 * GIB,
						  4 * KIB) *
					4 * KIB,
				files * FILE_BYTES / 4, files * FILE_BYTES / 3);
	}
}

static void the_log_grows_only_as_memory_and_options_allow(void **state)
{
	struct config limited = by_default;

	(void)state;
	limited.raft.log_bytes_max = 192 * MIB;
	assert_int_equal(
		entries_until_due(&limited, 10000000, 64 * GIB, CREATE_BYTES),
		400000);
	assert_int_equal(
		entries_until_due(&by_default, 10000000, GIB, CREATE_BYTES),
		400000);
	assert_int_equal(
		entries_until_due(&by_default, 100000, 64 * GIB, CREATE_BYTES),
		100000);
}

static bool out_of_memory;
void *__real_realloc(void *old, size_t bytes);
void *__wrap_realloc(void *old, size_t bytes);

void *__wrap_realloc(void *old, size_t bytes)
{
	return out_of_memory ? NULL : __real_realloc(old, bytes);
}

/* Otherwise the log would be full before it is due, and stay so. */
static void a_log_that_cannot_grow_is_due_as_before(void **state)
{
	struct raft *raft = raft_with_log();
	struct compaction compaction = {.snapshot_bytes = 2 * GIB,
					.memory_bytes = 64 * GIB,
					.counted_index = 400000};

	(void)state;
	out_of_memory = true;
	compaction_make_room(&compaction, &by_default, raft);
	out_of_memory = false;
	assert_true(
		compaction_is_due(&compaction, &by_default, raft, 400000, 1));
	raft_free(raft);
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
	compaction_installed(&compaction, 7, MIB);
	assert_int_equal(compaction.log_bytes, 99);
	assert_int_equal(compaction.snapshot_bytes, 0);
	compaction_installed(&compaction, 9, GIB);
	assert_int_equal(compaction.snapshot_bytes, GIB);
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
		cmocka_unit_test(
			snapshots_cost_the_same_for_each_entry_at_any_size),
		cmocka_unit_test(
			the_log_grows_only_as_memory_and_options_allow),
		cmocka_unit_test(a_log_that_cannot_grow_is_due_as_before),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
