/* The end of an appending write(2), from the requests of the kernel. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/raftfs.h"
#include "client/mount/file/record.h"

#define NOW_NS 1000
#define WRITER 7

static int host_page_bytes;

int host_page(void) __asm__("__wrap_getpagesize");

int host_page(void)
{
	return host_page_bytes;
}

static size_t page_bytes(void)
{
	return (size_t)host_page_bytes;
}

/* Returns whether the part went on with the record before it. */
static bool add(struct record *record, pid_t thread, uint64_t offset,
		size_t bytes)
{
	const struct record_part part = {
		.thread = thread, .offset = offset, .bytes = bytes};
	const bool goes_on = record_goes_on(record, &part);

	record_add(record, &part, goes_on, NOW_NS);
	return goes_on;
}

static struct record opened_by(pid_t thread)
{
	struct record record = {.number = 0};

	record_announce(&record, thread);
	assert_false(add(&record, thread, 100, page_bytes() - 100));
	assert_true(record_is_open(&record, NOW_NS));
	return record;
}

static bool stays_open(uint64_t offset, size_t bytes)
{
	struct record record = {.number = 0};

	(void)add(&record, WRITER, offset, bytes);
	return record_is_open(&record, NOW_NS);
}

static void only_two_shapes_leave_a_record_open(void **state)
{
	(void)state;
	assert_true(stays_open(1, page_bytes() - 1));
	assert_true(stays_open(0, RAFTFS_WINDOW_BYTES));
	assert_true(stays_open(5, RAFTFS_WINDOW_BYTES - 5));
	assert_false(stays_open(0, page_bytes()));
	assert_false(stays_open(page_bytes(), 2 * page_bytes()));
	assert_false(stays_open(1, page_bytes()));
}

static void other_threads_do_not_end_a_record(void **state)
{
	struct record record = opened_by(WRITER);

	(void)state;
	record_look(&record, WRITER + 4096);
	record_look(&record, 0);
	record_announce(&record, WRITER + 4096);
	assert_true(record_is_open(&record, NOW_NS));
	assert_true(add(&record, WRITER, page_bytes(), 10));
	assert_false(record_is_open(&record, NOW_NS));
}

static void its_own_thread_ends_it_by_a_look(void **state)
{
	struct record record = opened_by(WRITER);

	(void)state;
	record_look(&record, WRITER);
	assert_false(record_is_open(&record, NOW_NS));
	assert_false(add(&record, WRITER, page_bytes(), 10));
}

static void a_thread_without_an_id_ends_it_only_by_a_write(void **state)
{
	struct record record = opened_by(0);

	(void)state;
	record_look(&record, 0);
	assert_true(record_is_open(&record, NOW_NS));
	record_announce(&record, 0);
	assert_false(add(&record, 0, page_bytes(), 10));
}

static void a_write_of_another_thread_is_another_record(void **state)
{
	struct record record = opened_by(WRITER);

	(void)state;
	assert_false(add(&record, WRITER + 1, page_bytes(), 10));
}

static void without_a_sign_it_ends_after_a_time(void **state)
{
	struct record record = opened_by(WRITER);

	(void)state;
	assert_true(record_is_open(&record, NOW_NS + RECORD_WAIT_NS / 2));
	assert_true(record_is_open(&record, NOW_NS + RECORD_WAIT_NS - 1));
	assert_false(record_is_open(&record, NOW_NS + RECORD_WAIT_NS));
}

static void a_stop_of_the_mount_does_not_end_it(void **state)
{
	const int64_t awake_ns = NOW_NS + 10 * RECORD_WAIT_NS;
	struct record record = opened_by(WRITER);

	(void)state;
	assert_true(record_is_open(&record, awake_ns));
	assert_false(record_is_open(&record, awake_ns + RECORD_WAIT_NS / 2));
}

/* How long it stays open for a mount that asks in time. */
static int64_t open_ns(struct record record, int64_t from_ns)
{
	int64_t now_ns = from_ns;

	while (record_is_open(&record, now_ns))
		now_ns = record.open_until_raw_ns;
	return now_ns - from_ns;
}

static void its_time_begins_at_the_reply(void **state)
{
	const int64_t reply_ns = NOW_NS + 10 * RECORD_WAIT_NS;
	struct record record = {.number = 0};

	(void)state;
	record_serve(&record, true, NOW_NS);
	assert_false(record_is_open(&record, NOW_NS));
	(void)add(&record, WRITER, 1, page_bytes() - 1);
	assert_true(open_ns(record, NOW_NS) >= RECORD_WAIT_SERVED_NS);
	record_serve(&record, false, reply_ns);
	assert_int_equal(open_ns(record, reply_ns), RECORD_WAIT_NS);
}

static void it_stays_open_while_its_next_part_waits(void **state)
{
	struct record record = opened_by(WRITER);

	(void)state;
	record_serve(&record, true, NOW_NS);
	assert_true(open_ns(record, NOW_NS) >= RECORD_WAIT_SERVED_NS);
	assert_true(add(&record, WRITER, page_bytes(), 10));
	record_serve(&record, false, NOW_NS);
	assert_false(record_is_open(&record, NOW_NS));
}

static void any_shape_goes_on_only_after_an_announcement(void **state)
{
	struct record record = {.number = 0};

	(void)state;
	assert_false(add(&record, WRITER, 0, 10));
	assert_false(add(&record, WRITER, 10, 10));
	record_announce(&record, WRITER);
	assert_false(add(&record, WRITER, 20, 10));
	assert_true(add(&record, WRITER, 30, 10));
	record_announce(&record, WRITER);
	assert_false(add(&record, WRITER, 40, 10));
}

/* Returns whether the record stays open. */
static bool add_direct(struct record *record, uint64_t offset, size_t bytes,
		       uint64_t call_bytes)
{
	struct record_part part = {
		.thread = WRITER, .offset = offset, .bytes = bytes};

	part.kind = record_classify(record, &part, call_bytes);
	record_add(record, &part, record_goes_on(record, &part), NOW_NS);
	return record_is_open(record, NOW_NS);
}

static void a_direct_record_ends_at_the_length_of_its_call(void **state)
{
	struct record record = {.number = 0};

	(void)state;
	for (uint64_t start = 0; start < 1200; start += 600) {
		assert_true(add_direct(&record, start, 300, 600));
		assert_false(add_direct(&record, start + 300, 300, 600));
	}
	assert_int_equal(record.number, 2);
	assert_false(add_direct(&record, 1200, RAFTFS_WINDOW_BYTES,
				RAFTFS_WINDOW_BYTES));
}

static void a_divided_call_is_still_counted(void **state)
{
	struct record record = {.number = 0};

	(void)state;
	assert_true(add_direct(&record, 0, 300, 900));
	record_end(&record);
	assert_true(add_direct(&record, 300, 300, 900));
	assert_false(add_direct(&record, 600, 300, 900));
}

static void a_call_that_was_cut_short_is_not_counted_on(void **state)
{
	struct record record = {.number = 0};

	(void)state;
	assert_true(add_direct(&record, 0, 300, 900));
	assert_true(add_direct(&record, 300, 300, 600));
	assert_false(add_direct(&record, 600, 300, 600));
}

static void the_next_process_counts_from_the_saved_parts(void **state)
{
	struct record record = {.number = 0};

	(void)state;
	assert_true(add_direct(&record, 0, 300, 600));
	record.call = (struct record_call){.thread = 0};
	assert_false(add_direct(&record, 300, 300, 600));
}

static void a_byte_for_each_page_can_fill_a_request(void **state)
{
	(void)state;
	assert_int_equal(record_full_bytes_min() * page_bytes(),
			 RAFTFS_WINDOW_BYTES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_stop_of_the_mount_does_not_end_it),
		cmocka_unit_test(its_time_begins_at_the_reply),
		cmocka_unit_test(it_stays_open_while_its_next_part_waits),
		cmocka_unit_test(only_two_shapes_leave_a_record_open),
		cmocka_unit_test(other_threads_do_not_end_a_record),
		cmocka_unit_test(its_own_thread_ends_it_by_a_look),
		cmocka_unit_test(
			a_thread_without_an_id_ends_it_only_by_a_write),
		cmocka_unit_test(a_write_of_another_thread_is_another_record),
		cmocka_unit_test(without_a_sign_it_ends_after_a_time),
		cmocka_unit_test(any_shape_goes_on_only_after_an_announcement),
		cmocka_unit_test(
			a_direct_record_ends_at_the_length_of_its_call),
		cmocka_unit_test(a_divided_call_is_still_counted),
		cmocka_unit_test(a_call_that_was_cut_short_is_not_counted_on),
		cmocka_unit_test(the_next_process_counts_from_the_saved_parts),
		cmocka_unit_test(a_byte_for_each_page_can_fill_a_request),
	};
	int failed = 0;

	for (host_page_bytes = 4096; host_page_bytes <= 65536;
	     host_page_bytes *= 4)
		failed += cmocka_run_group_tests(tests, NULL, NULL);
	return failed;
}
