/* The log in memory: what it holds, gives back, and forgets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/prng.h"
#include "common/units.h"
#include "raftd/core/log.h"

static void append_text(struct log *log, uint64_t index, uint64_t term,
			const char *text)
{
	struct raft_entry entry = {
		.index = index,
		.term = term,
		.stamp = { term, (int64_t)index * 10 },
		.kind = RAFT_ENTRY_COMMAND,
		.data = text,
		.bytes = (uint32_t)strlen(text),
	};

	assert_int_equal(log_append(log, &entry, (int64_t)index * 100),
			 RFS_ERR_OK);
}

static struct log filled(uint64_t count)
{
	struct log log;

	assert_int_equal(log_setup(&log, 64, 4096), RFS_ERR_OK);
	for (uint64_t i = 1; i <= count; i++)
		append_text(&log, i, 1 + i / 4, "payload");
	return log;
}

static void an_empty_log_has_no_last_entry(void **state)
{
	struct log log = filled(0);
	(void)state;

	assert_int_equal(log_last_index(&log), 0);
	assert_int_equal(log_last_term(&log), 0);
	assert_int_equal(log_first_index(&log), 1);
	assert_null(log_at(&log, 0));
	assert_null(log_at(&log, 1));
	log_fini(&log);
}

static void payloads_are_copied(void **state)
{
	struct log log = filled(0);
	char text[] = "before";
	(void)state;

	append_text(&log, 1, 1, text);
	memcpy(text, "after!", 6);
	assert_memory_equal(log_at(&log, 1)->data, "before", 6);
	log_fini(&log);
}

static void a_run_of_entries_is_one_array(void **state)
{
	struct log log = filled(40);
	(void)state;

	for (uint64_t i = 0; i < 40; i++)
		assert_int_equal(log_at(&log, 1)[i].index, i + 1);
	log_fini(&log);
}

static void truncation_drops_the_end_and_frees_its_bytes(void **state)
{
	struct log log = filled(10);
	(void)state;

	log_truncate(&log, 6);
	assert_int_equal(log_last_index(&log), 5);
	assert_null(log_at(&log, 6));
	assert_int_equal(log_bytes_between(&log, 1, 6), 5 * 7);
	append_text(&log, 6, 9, "new");
	assert_int_equal(log_term_at(&log, 6), 9);
	log_truncate(&log, 100);
	assert_int_equal(log_last_index(&log), 6);
	log_fini(&log);
}

static void compaction_keeps_the_term_of_what_it_drops_last(void **state)
{
	struct log log = filled(10);
	(void)state;

	log_compact(&log, 7);
	assert_int_equal(log_first_index(&log), 8);
	assert_null(log_at(&log, 7));
	assert_int_equal(log_term_at(&log, 7), 1 + 7 / 4);
	assert_int_equal(log_stamp_at(&log, 7).ts_ns, 70);
	assert_int_equal(log_received_raw_ns(&log, 7), 700);
	assert_int_equal(log_term_at(&log, 6), 0);
	log_compact(&log, 3);
	assert_int_equal(log_first_index(&log), 8);
	log_compact(&log, 10);
	assert_int_equal(log_last_index(&log), 10);
	assert_int_equal(log_last_term(&log), 1 + 10 / 4);
	log_fini(&log);
}

static void a_reset_starts_after_the_snapshot(void **state)
{
	struct log log = filled(10);
	struct raft_snapshot_meta base = { 50, 7, { 7, 1234 } };
	(void)state;

	log_reset(&log, &base, 99);
	assert_int_equal(log_last_index(&log), 50);
	assert_int_equal(log_last_term(&log), 7);
	assert_int_equal(log_last_stamp(&log).ts_ns, 1234);
	assert_int_equal(log_received_raw_ns(&log, 50), 99);
	append_text(&log, 51, 7, "next");
	assert_memory_equal(log_at(&log, 51)->data, "next", 4);
	log_fini(&log);
}

static void commands_leave_room_for_the_first_entry_of_a_term(void **state)
{
	struct log log = filled(64);
	(void)state;

	assert_false(log_has_room(&log, 0));
	append_text(&log, 65, 99, "noop");
	log_compact(&log, 10);
	assert_true(log_has_room(&log, 7));
	log_fini(&log);
}

static void a_full_log_refuses_and_stays_as_it_was(void **state)
{
	struct log log = filled(0);
	struct raft_entry entry = { .term = 1 };
	uint64_t count = 64 + LOG_RESERVE_ENTRIES;
	(void)state;

	for (entry.index = 1; entry.index <= count; entry.index++)
		assert_int_equal(log_append(&log, &entry, 0), RFS_ERR_OK);
	assert_int_equal(log_append(&log, &entry, 0), RFS_ERR_FULL);
	assert_int_equal(log_last_index(&log), count);
	log_fini(&log);
}

static void a_payload_larger_than_the_memory_is_refused(void **state)
{
	struct log log = filled(0);
	uint32_t bytes = 4096 + LOG_RESERVE_BYTES + 1;
	char *data = calloc(1, bytes);
	struct raft_entry entry = {
		.index = 1, .term = 1, .data = data, .bytes = bytes
	};
	(void)state;

	assert_non_null(data);
	assert_false(log_has_room(&log, bytes));
	assert_int_equal(log_append(&log, &entry, 0), RFS_ERR_FULL);
	entry.bytes--;
	assert_int_equal(log_append(&log, &entry, 0), RFS_ERR_OK);
	free(data);
	log_fini(&log);
}

/* A log that lives long reuses its blocks and slides its array many times. */
static void entries_survive_wrapping_and_sliding(void **state)
{
	struct log log = filled(0);
	char text[3000];
	(void)state;

	for (uint64_t i = 1; i <= 20000; i++) {
		size_t bytes = 1 + (i * 7919) % (sizeof(text) - 1);

		memset(text, 'a' + (int)(i % 26), bytes);
		text[bytes] = '\0';
		append_text(&log, i, 1 + i / 1000, text);
		if (i > 50)
			log_compact(&log, i - 50);
		if (i % 97 == 0) {
			log_truncate(&log, i);
			append_text(&log, i, 1 + i / 1000, text);
		}

		const struct raft_entry *old =
			log_at(&log, log_first_index(&log));
		const char *data = old->data;

		assert_int_equal(old->bytes,
				 1 + (old->index * 7919) % (sizeof(text) - 1));
		assert_int_equal(data[0], 'a' + (int)(old->index % 26));
		assert_int_equal(data[old->bytes - 1], data[0]);
	}
	log_fini(&log);
}

/* Payloads of just over half a block waste the most. */
static void the_limit_is_reached_with_payloads_of_any_size(void **state)
{
	const uint32_t bytes = 2 * MIB + 1;
	struct raft_entry entry = {
		.term = 1, .data = calloc(1, bytes), .bytes = bytes};
	struct log log;
	(void)state;

	assert_int_equal(log_setup(&log, 64, 5 * bytes), RFS_ERR_OK);
	for (entry.index = 1; entry.index <= 5; entry.index++)
		assert_int_equal(log_append(&log, &entry, 0), RFS_ERR_OK);
	assert_int_equal(log_append(&log, &entry, 0), RFS_ERR_FULL);
	free((void *)entry.data);
	log_fini(&log);
}

/* Each round begins in the first block and reaches into the second. */
static void truncation_gives_blocks_back(void **state)
{
	const uint32_t bytes = 3 * MIB / 2;
	struct raft_entry entry = {
		.term = 1, .data = calloc(1, bytes), .bytes = bytes};
	struct log log;
	(void)state;

	assert_int_equal(log_setup(&log, 64, 4 * bytes), RFS_ERR_OK);
	append_text(&log, 1, 1, "stays");
	for (int round = 0; round < 20; round++) {
		for (entry.index = 2; entry.index <= 4; entry.index++)
			assert_int_equal(log_append(&log, &entry, 0),
					 RFS_ERR_OK);
		assert_ptr_equal(log_at(&log, 2)->data,
				 (const char *)log_at(&log, 1)->data + 5);
		log_truncate(&log, 2);
	}
	assert_memory_equal(log_at(&log, 1)->data, "stays", 5);
	free((void *)entry.data);
	log_fini(&log);
}

static void one_append_slides_few_entries(void **state)
{
	struct log log = filled(1000);
	(void)state;

	log_compact(&log, 600);
	const struct raft_entry *first = log_at(&log, 601);

	append_text(&log, 1001, 999, "payload");
	assert_ptr_equal(log_at(&log, 601), first);
	for (uint64_t i = 1002; i < 1010; i++)
		append_text(&log, i, 999, "payload");
	assert_ptr_equal(log_at(&log, 601), log.entries);
	log_fini(&log);
}

/* Compaction starts the slide again, so this one never ends by itself. */
static void a_log_that_is_cut_at_each_append_stays_in_its_array(void **state)
{
	struct log log = filled(1000);
	(void)state;

	for (uint64_t i = 1001; i < 5000; i++) {
		log_compact(&log, i - 500);
		append_text(&log, i, 999, "payload");
		assert_true(log.first_slot + log.count <= log.slot_count);
		assert_int_equal(log_at(&log, i - 499)->index, i - 499);
	}
	log_fini(&log);
}

#define DRAWN_STEPS	60000
#define DRAWN_BYTES_MAX 4096

/* Each appended entry has its own number, so that a stale copy shows. */
static struct {
	uint64_t number;
	uint32_t bytes;
} drawn[DRAWN_STEPS + 1];

static void fill_payload(uint8_t *data, uint64_t index)
{
	memset(data, (int)drawn[index].number, drawn[index].bytes);
}

static void append_drawn(struct log *log, struct prng *prng, uint64_t number)
{
	uint8_t data[DRAWN_BYTES_MAX];
	const uint32_t bytes =
		prng_below(prng, 8) ? prng_below(prng, sizeof(data)) : 0;
	const struct raft_entry entry = {.index = log_last_index(log) + 1,
					 .term = number,
					 .data = data,
					 .bytes = bytes};

	if (!log_has_room(log, bytes))
		return;
	drawn[entry.index].number = number;
	drawn[entry.index].bytes = bytes;
	fill_payload(data, entry.index);
	assert_int_equal(log_append(log, &entry, (int64_t)number), RFS_ERR_OK);
}

static void assert_holds_drawn(const struct log *log)
{
	uint8_t data[DRAWN_BYTES_MAX];

	for (uint64_t i = log_first_index(log); i <= log_last_index(log); i++) {
		const struct raft_entry *entry = log_at(log, i);

		assert_int_equal(entry->term, drawn[i].number);
		assert_int_equal(entry->bytes, drawn[i].bytes);
		assert_int_equal(log_received_raw_ns(log, i), drawn[i].number);
		assert_int_equal(log_bytes_between(log, i, i + 1),
				 entry->bytes);
		fill_payload(data, i);
		assert_true(entry->bytes == 0 ||
			    memcmp(entry->data, data, entry->bytes) == 0);
	}
}

/* Cuts come in bursts, so that some meet a slide that is under way. */
static void any_order_of_changes_keeps_every_entry(void **state)
{
	struct log log;
	struct prng prng;
	(void)state;

	assert_int_equal(log_setup(&log, DRAWN_STEPS / 16, DRAWN_STEPS * 128),
			 RFS_ERR_OK);
	prng_seed(&prng, 1);
	for (uint64_t step = 1; step <= DRAWN_STEPS; step++) {
		const uint64_t some =
			log_first_index(&log) + prng_below(&prng, log.count + 1);
		const struct raft_snapshot_meta base = {.index = some - 1};
		const bool cuts = step % 1000 < 12;

		switch (cuts ? prng_below(&prng, 60) / 4 : UINT64_MAX) {
		case 0:
		case 1:
			log_compact(&log, some - 1);
			break;
		case 2:
			log_truncate(&log, some);
			break;
		case 3:
			if (prng_below(&prng, 8) == 0)
				log_reset(&log, &base, 0);
			break;
		default:
			append_drawn(&log, &prng, step);
		}
		if (cuts || step % 100 == 0)
			assert_holds_drawn(&log);
	}
	log_fini(&log);
}

static void agreement_is_the_last_entry_of_that_term_or_older(void **state)
{
	struct log log = filled(10); /* terms 1 1 1 2 2 2 2 3 3 3 */
	(void)state;

	assert_int_equal(log_agreement(&log, 10, 2), 7);
	assert_int_equal(log_agreement(&log, 5, 2), 5);
	assert_int_equal(log_agreement(&log, 99, 9), 10);
	assert_int_equal(log_agreement(&log, 10, 0), 0);
	log_compact(&log, 4);
	assert_int_equal(log_agreement(&log, 10, 1), 4);
	log_fini(&log);
}

static void nothing_is_older_than_the_floor(void **state)
{
	struct log log = filled(3);
	(void)state;

	log.received_floor_raw_ns = 250;
	assert_int_equal(log_received_raw_ns(&log, 2), 250);
	assert_int_equal(log_received_raw_ns(&log, 3), 300);
	log_fini(&log);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_empty_log_has_no_last_entry),
		cmocka_unit_test(payloads_are_copied),
		cmocka_unit_test(a_run_of_entries_is_one_array),
		cmocka_unit_test(truncation_drops_the_end_and_frees_its_bytes),
		cmocka_unit_test(
			compaction_keeps_the_term_of_what_it_drops_last),
		cmocka_unit_test(a_reset_starts_after_the_snapshot),
		cmocka_unit_test(
			commands_leave_room_for_the_first_entry_of_a_term),
		cmocka_unit_test(a_full_log_refuses_and_stays_as_it_was),
		cmocka_unit_test(a_payload_larger_than_the_memory_is_refused),
		cmocka_unit_test(entries_survive_wrapping_and_sliding),
		cmocka_unit_test(
			agreement_is_the_last_entry_of_that_term_or_older),
		cmocka_unit_test(nothing_is_older_than_the_floor),
		cmocka_unit_test(the_limit_is_reached_with_payloads_of_any_size),
		cmocka_unit_test(truncation_gives_blocks_back),
		cmocka_unit_test(one_append_slides_few_entries),
		cmocka_unit_test(a_log_that_is_cut_at_each_append_stays_in_its_array),
		cmocka_unit_test(any_order_of_changes_keeps_every_entry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
