/* Readings of reference clocks, their datagrams, and TAI. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#include "common/units.h"
#include "timesyncd/core/exchange.h"
#include "timesyncd/core/refclock.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/disk/leaplist.h"
#include "timesyncd/net/stamps.h"

#define NOW_S  INT64_C(1800000000)
#define NOW_NS (NOW_S * NS_PER_SEC)
#define RAW_NS (100 * NS_PER_SEC)

struct datagram {
	struct timeval time;
	double offset_s;
	int pulse, leap, padding, magic;
};

static const struct datagram good = {{NOW_S, 7}, -1.25, 0, 1, 0, 0x534f434b};

static void the_mean_leaves_out_interrupted_readings(void **state)
{
	const struct refclock_reading readings[] = {
		{10, NOW_NS + 5000, 9000},
		{20, NOW_NS + 10, 100},
		{40, NOW_NS + 30, 120},
	};
	const struct refclock_reading mean = refclock_mean(readings, 3);

	(void)state;
	assert_int_equal(mean.raw_ns, 30);
	assert_int_equal(mean.offset_ns, NOW_NS + 20);
	assert_in_range(mean.error_ns, 110, 112);
}

static void an_exchange_proves_the_stated_error(void **state)
{
	const struct exchange_limits limits = {.rho_ppb = 200000,
					       .max_rtt_ns = NS_PER_SEC};
	struct refclock_base base = {0};

	(void)state;
	/* The last two offsets are 60 years apart. */
	for (int64_t i = 0; i < 3; i++) {
		const struct refclock_reading reading = {
			RAW_NS, NOW_NS + i * (i - 1) * NOW_NS / 2 + i,
			NS_PER_MS};
		const int64_t now_ns = RAW_NS + i * NS_PER_MS;
		const struct timesync_exchange got =
			refclock_exchange(&base, &reading, now_ns, 200000);
		const int64_t offset_ns =
			reading.offset_ns - got.server_clock.offset_ns;
		struct exchange_sample sample;

		assert_true(got.t4_ns <= now_ns);
		assert_int_equal(exchange_measure(&limits, got.t1_ns, got.t2_ns,
						  got.t3_ns, got.t4_ns,
						  &sample),
				 RFS_ERR_OK);
		assert_int_equal(sample.offset_ns, offset_ns);
		assert_true(sample.proven.low_ns <=
			    offset_ns - NS_PER_MS - 200);
		assert_true(sample.proven.high_ns >=
			    offset_ns + NS_PER_MS + 200);
		assert_int_equal(got.server_boot, i < 2 ? 1 : 2);
	}
}

static void a_sample_is_read_with_either_timeval(void **state)
{
	const int32_t narrow_time[2] = {NOW_S, 7};
	struct refclock_sample wide, narrow;
	uint8_t data[32];

	(void)state;
	assert_null(refclock_decode(&good, sizeof(good), &wide));
	assert_int_equal(wide.wall_ns, NOW_NS + 7000);
	assert_int_equal(wide.offset_ns, -1250 * NS_PER_MS);
	assert_int_equal(wide.leap, TIMESYNC_LEAP_INSERT);
	assert_false(wide.pulse);
	memcpy(data, narrow_time, 8);
	memcpy(data + 8, (const uint8_t *)&good + sizeof(good.time), 24);
	assert_null(refclock_decode(data, sizeof(data), &narrow));
	assert_int_equal(narrow.wall_ns, wide.wall_ns);
	assert_int_equal(narrow.offset_ns, wide.offset_ns);
}

static void a_bad_sample_is_refused(void **state)
{
	struct datagram bad[9];
	struct refclock_sample sample;

	(void)state;
	for (size_t i = 0; i < 9; i++)
		bad[i] = good;
	bad[0].magic++;
	bad[1].leap = 3;
	bad[2].leap = 4;
	bad[3].leap = -1;
	bad[4].offset_s = NAN;
	bad[5].offset_s = 1e300;
	bad[6].offset_s = -(double)NOW_S;
	bad[7].time.tv_usec = 1000000;
	bad[8].time.tv_sec = -1;
	for (size_t i = 0; i < 9; i++)
		assert_non_null(
			refclock_decode(&bad[i], sizeof(good), &sample));
	assert_non_null(refclock_decode(&good, sizeof(good) - 1, &sample));
	assert_non_null(refclock_decode(&good, 0, &sample));
}

static void a_pulse_needs_its_second_from_elsewhere(void **state)
{
	struct timesync_clock utc = {.quality = TIMESYNC_SYNCED,
				     .epoch = REFERENCE_EPOCH,
				     .offset_ns = NOW_NS,
				     .bound_ns = 300 * NS_PER_MS,
				     .void_after_ns = INT64_MAX};
	struct refclock_reading reading = {RAW_NS, 0, 1000};

	(void)state;
	for (int64_t ms = -2200; ms <= 2200; ms += 1100) {
		reading.offset_ns = NOW_NS + ms * NS_PER_MS;
		assert_true(refclock_number_pulse(&reading, &utc, RAW_NS));
		assert_int_equal(reading.offset_ns,
				 NOW_NS + ms % 1000 * NS_PER_MS);
	}
	utc.bound_ns = 400 * NS_PER_MS;
	assert_false(refclock_number_pulse(&reading, &utc, RAW_NS));
	utc.bound_ns = 1;
	utc.epoch = 7;
	assert_false(refclock_number_pulse(&reading, &utc, RAW_NS));
}

static void a_wall_time_becomes_a_raw_one(void **state)
{
	/* The wall clock runs 100 ppm fast. */
	const struct stamps last = {.raw_ns = RAW_NS,
				    .raw_after_ns = RAW_NS,
				    .wall_ns = NOW_NS,
				    .slept_ns = 1};
	struct stamps now = last;
	int64_t error_ns;

	(void)state;
	now.raw_ns = now.raw_after_ns = RAW_NS + NS_PER_SEC;
	now.boot_ns = NS_PER_SEC + 100000;
	now.wall_ns += now.boot_ns;
	assert_false(stamps_wall_jumped(&last, &now));
	assert_int_equal(
		stamps_raw_of(&last, &now, NOW_NS + now.boot_ns / 2, &error_ns),
		RAW_NS + NS_PER_SEC / 2);
	assert_in_range(error_ns, 500000, 600000);
	now.wall_ns += 10 * NS_PER_US;
	assert_true(stamps_wall_jumped(&last, &now));
}

static bool load(const char *text, struct leaplist *list)
{
	const int fd = memfd_create("list", 0);
	char path[32];

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	const bool loaded = leaplist_load(path, list);

	close(fd);
	return loaded;
}

static void tai_steps_at_the_leap_second(void **state)
{
	const int64_t year_2017_s = 1483228800;
	struct leaplist list;
	enum timesync_leap leap;

	(void)state;
	assert_true(load("#@ 1\n3644697600 36 # a\n\n3692217600\t37\n", &list));
	assert_false(load("# nothing\n", &list));
	assert_false(load("3644697600 36\n3692217600 3\n", &list));
	assert_int_equal(
		leaplist_at_tai(&list, year_2017_s + 35 - 86400, &leap), 36);
	assert_int_equal(leap, TIMESYNC_LEAP_NONE);
	assert_int_equal(leaplist_at_tai(&list, year_2017_s + 36, &leap), 36);
	assert_int_equal(leap, TIMESYNC_LEAP_INSERT);
	assert_int_equal(leaplist_at_tai(&list, year_2017_s + 37, &leap), 37);
	assert_int_equal(leap, TIMESYNC_LEAP_NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_mean_leaves_out_interrupted_readings),
		cmocka_unit_test(an_exchange_proves_the_stated_error),
		cmocka_unit_test(a_sample_is_read_with_either_timeval),
		cmocka_unit_test(a_bad_sample_is_refused),
		cmocka_unit_test(a_pulse_needs_its_second_from_elsewhere),
		cmocka_unit_test(a_wall_time_becomes_a_raw_one),
		cmocka_unit_test(tai_steps_at_the_leap_second),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
