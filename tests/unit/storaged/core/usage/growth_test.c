/* The growth of a disk, for histories that are described. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/units.h"
#include "storaged/core/usage/growth.h"

#define TEST(name) cmocka_unit_test_setup(name, set_up)
#define HOUR_NS	   (3600 * NS_PER_SEC)

static struct growth growth;
static struct growth_sample now;

static int set_up(void **state)
{
	(void)state;
	growth.count = 0;
	now = (struct growth_sample){100000 * HOUR_NS, {GIB, 7}};
	return !growth_add(&growth, &now);
}

static void pass(int hours, int64_t bytes_per_hour)
{
	for (int i = 0; i < hours; i++) {
		now.wall_ns += HOUR_NS;
		now.used[GROWTH_BYTES] += (uint64_t)bytes_per_hour;
		assert_true(growth_add(&growth, &now));
	}
}

static void expect(int64_t per_day, int hours)
{
	const struct growth_rate rate =
		growth_rate(&growth, &now, GROWTH_BYTES);

	assert_int_equal(rate.per_day, per_day);
	assert_int_equal(rate.span_ns, hours * HOUR_NS);
}

static void less_than_an_hour_tells_nothing(void **state)
{
	(void)state;
	now.wall_ns += HOUR_NS - 1;
	now.used[GROWTH_BYTES] += 10;
	assert_false(growth_add(&growth, &now));
	expect(0, 0);
	now.wall_ns++;
	expect(240, 1);
}

static void a_daily_cycle_is_no_growth(void **state)
{
	(void)state;
	for (int hour = 0; hour < 500; hour++) {
		pass(1, hour % 24 < 12 ? 1000 : -1000);
		if (hour >= 168)
			expect(0, 168);
	}
}

static void the_faster_of_day_and_week_counts(void **state)
{
	(void)state;
	pass(200, 7);
	pass(48, 0);
	expect(120, 168);
	pass(24, 1000);
	expect(24000, 24);
}

static void a_step_of_the_clock_begins_a_new_history(void **state)
{
	(void)state;
	for (int sign = -1; sign <= 1; sign += 2) {
		now.wall_ns += sign * (1000 * HOUR_NS);
		expect(0, 0);
		pass(4, -10);
		expect(-240, 3);
	}
}

static void a_full_history_fits_its_image(void **state)
{
	uint8_t image[GROWTH_IMAGE_BYTES];
	struct writer writer;
	struct reader reader;
	struct growth copy;

	(void)state;
	pass(200, 5);
	writer_init(&writer, image, sizeof(image));
	growth_write(&growth, &writer);
	reader_init(&reader, image, writer_bytes(&writer));
	growth_read(&copy, &reader);
	assert_int_equal(copy.count, GROWTH_SAMPLES_MAX);
	assert_memory_equal(copy.samples, growth.samples, sizeof(copy.samples));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(less_than_an_hour_tells_nothing),
		TEST(a_daily_cycle_is_no_growth),
		TEST(the_faster_of_day_and_week_counts),
		TEST(a_step_of_the_clock_begins_a_new_history),
		TEST(a_full_history_fits_its_image),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
