/* Which readers count as streams, who gets a free place, and which writers
 * move. */
#include "storaged/core/streams.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/units.h"

static struct streams streams;
static struct stream a, b, c;
static bool a_has_backlog;

static bool has_backlog(const struct stream *stream)
{
	return stream == &a && a_has_backlog;
}

static int reset(void **state)
{
	(void)state;
	streams = (struct streams){.has_backlog = has_backlog};
	a = b = c = (struct stream){.prev = NULL};
	a_has_backlog = false;
	return 0;
}

static bool read_mib(struct stream *stream, int64_t now_ms)
{
	return streams_read(&streams, stream, MIB, now_ms * NS_PER_MS);
}

static void a_light_reader_is_no_stream(void **state)
{
	(void)state;
	for (int64_t ms = 0; ms < 10000; ms += 100) {
		assert_false(
			streams_read(&streams, &a, MIB / 8, ms * NS_PER_MS));
		assert_int_equal(streams_count(&streams, ms * NS_PER_MS), 0);
	}
}

static void only_later_readers_at_the_same_time_are_told(void **state)
{
	(void)state;
	assert_false(read_mib(&a, 0));
	assert_false(read_mib(&b, 1));
	assert_false(read_mib(&c, 2));
	assert_false(read_mib(&a, 100));
	assert_true(read_mib(&b, 101));
	assert_true(read_mib(&c, 102));
	assert_int_equal(b.older_count, 1);
	assert_int_equal(c.older_count, 2);
	streams_remove(&streams, &a);
	assert_true(read_mib(&b, 200));
	assert_int_equal(b.older_count, 0);
	assert_false(read_mib(&b, 300));
}

static void a_stream_lasts_while_its_data_waits(void **state)
{
	(void)state;
	a_has_backlog = true;
	assert_false(read_mib(&a, 0));
	assert_true(read_mib(&b, 5000));
	assert_int_equal(streams_count(&streams, 9 * NS_PER_SEC), 1);
	a_has_backlog = false;
	assert_int_equal(streams_count(&streams, 9 * NS_PER_SEC), 0);
}

static void one_of_two_claims_gets_a_free_place(void **state)
{
	(void)state;
	assert_true(streams_claim(&streams, &a, 1, 0));
	assert_false(streams_claim(&streams, &b, 1, 0));
	assert_true(streams_claim(&streams, &b, 1, NS_PER_SEC));
}

/* The totals grow by so much with each MiB. */
static bool is_sent_away(uint64_t log_bytes, uint64_t cascaded_bytes,
			 int64_t pause_ms)
{
	struct stream stream = {.prev = NULL};

	for (uint32_t i = 1000; i < 1200; i++) {
		const struct streams_totals totals = {i * log_bytes,
						      i * cascaded_bytes};

		if (streams_write(&stream, MIB, totals, 4,
				  i * pause_ms * NS_PER_MS))
			return true;
	}
	return false;
}

static void a_writer_leaves_a_busy_log_if_the_cascade_keeps_up(void **state)
{
	(void)state;
	assert_true(is_sent_away(4 * KIB, MIB, 100));
	assert_false(is_sent_away(200, MIB, 100));
	assert_false(is_sent_away(4 * KIB, MIB / 2, 100));
	assert_false(is_sent_away(4 * KIB, MIB, 2000));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_light_reader_is_no_stream, reset),
		cmocka_unit_test_setup(
			only_later_readers_at_the_same_time_are_told, reset),
		cmocka_unit_test_setup(a_stream_lasts_while_its_data_waits,
				       reset),
		cmocka_unit_test_setup(one_of_two_claims_gets_a_free_place,
				       reset),
		cmocka_unit_test(
			a_writer_leaves_a_busy_log_if_the_cascade_keeps_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
