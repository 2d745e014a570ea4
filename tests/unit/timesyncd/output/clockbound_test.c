/* The ClockBound segment as its client reads it, on a host whose wall clock is
 * off, slewed and stepped. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/units.h"
#include "timesyncd/output/clockbound.h"
#include "timesyncd/core/reference.h"

#define UTC_NS	(1800000000 * NS_PER_SEC)
#define TICK_NS (4 * NS_PER_MS)

enum { UNKNOWN, SYNCHRONIZED, FREE_RUNNING, DISRUPTED };

static struct {
	int64_t raw_ns, monotonic_ns, wall_ns, utc_ns;
	struct timesync_clock clock;
	struct ev_loop *loop;
	struct clockbound clockbound;
	char dir[32], path[64];
} host;

int clock_gettime(clockid_t id, struct timespec *now)
{
	int64_t ns = id == CLOCK_MONOTONIC_RAW ? host.raw_ns
		     : id == CLOCK_REALTIME    ? host.wall_ns
					       : host.monotonic_ns;

	if (id == CLOCK_MONOTONIC_COARSE)
		ns -= ns % TICK_NS;
	*now = (struct timespec){ns / NS_PER_SEC, ns % NS_PER_SEC};
	return 0;
}

int clock_getres(clockid_t id, struct timespec *resolution)
{
	(void)id;
	*resolution = (struct timespec){0, TICK_NS};
	return 0;
}

/* UTC gains on raw as fast as the clock's growth allows. */
static void pass(int64_t ns, int64_t slew_ppb)
{
	host.raw_ns += ns;
	host.utc_ns += ns + units_scale_ppb(ns, 200000);
	host.monotonic_ns += ns + units_scale_ppb(ns, slew_ppb);
	host.wall_ns += ns + units_scale_ppb(ns, slew_ppb);
}

static const struct timesync_clock *host_clock(void *ctx)
{
	(void)ctx;
	return &host.clock;
}

static int64_t host_pace_ppb(void *ctx)
{
	(void)ctx;
	return 0;
}

static void open_segment(struct clockbound *clockbound)
{
	clockbound_open(clockbound, host.loop, host.path, 2,
			&(struct clockbound_host){.clock = host_clock,
						  .pace_ppb = host_pace_ppb});
}

static int64_t field(off_t offset, size_t bytes)
{
	const int fd = open(host.path, O_RDONLY);
	union {
		uint16_t u16;
		uint32_t u32;
		int64_t i64;
	} value;

	assert_int_equal(pread(fd, &value, bytes, offset), bytes);
	close(fd);
	return bytes == 2 ? value.u16 : bytes == 4 ? value.u32 : value.i64;
}

/* Returns the status. With a bound, that must hold. */
static int64_t read_as_client(void)
{
	const int64_t age_ns = host.monotonic_ns - host.monotonic_ns % TICK_NS -
			       field(16, 8) * NS_PER_SEC - field(24, 8);
	const int64_t status = field(68, 4);

	assert_int_equal(field(0, 4), 0x414d5a4e);
	assert_int_equal(field(4, 4), 0x43420200);
	assert_int_equal(field(8, 4), 80);
	assert_int_equal(field(12, 2), 2);
	assert_true(field(14, 2) != 0 && field(14, 2) % 2 == 0);
	assert_true(age_ns >= 0);
	assert_true(llabs(host.wall_ns - host.utc_ns) <=
		    field(48, 8) + units_scale_ppb(age_ns, field(64, 4)));
	return status;
}

static int begin(void **state)
{
	(void)state;
	host.raw_ns = host.monotonic_ns = 100 * NS_PER_SEC;
	host.wall_ns = host.utc_ns = UTC_NS;
	host.clock = (struct timesync_clock){
		.quality = TIMESYNC_SYNCED,
		.epoch = REFERENCE_EPOCH,
		.asof_ns = host.raw_ns,
		.offset_ns = UTC_NS - host.raw_ns - 1000,
		.bound_ns = 1000,
		.growth_ppb = 200000,
		.void_after_ns = INT64_MAX,
	};
	snprintf(host.dir, sizeof(host.dir), "/tmp/clockbound.XXXXXX");
	assert_non_null(mkdtemp(host.dir));
	snprintf(host.path, sizeof(host.path), "%s/shm0", host.dir);
	host.loop = ev_loop_new(EVFLAG_AUTO);
	open_segment(&host.clockbound);
	assert_int_equal(read_as_client(), UNKNOWN);
	pass(100 * NS_PER_MS, 0);
	clockbound_update(&host.clockbound);
	return 0;
}

static int end(void **state)
{
	(void)state;
	clockbound_close(&host.clockbound);
	ev_loop_destroy(host.loop);
	unlink(host.path);
	return rmdir(host.dir);
}

static void the_bound_holds_while_the_wall_clock_is_wrong(void **state)
{
	static const int64_t slews_ppb[] = {0, -100000000, 100000000, -30000};
	static const int64_t steps_s[] = {-3600, 0, 7200, -3610};

	(void)state;
	assert_true(field(48, 8) < 100 * NS_PER_US);
	for (size_t i = 0; i < 4; i++) {
		host.wall_ns += steps_s[i] * NS_PER_SEC;
		pass(100 * NS_PER_MS, slews_ppb[i]);
		clockbound_update(&host.clockbound);
		/* The daemon stalls, and somebody calls adjtime(3). */
		for (int ms = 0; ms < 300; ms++) {
			assert_int_equal(read_as_client(), SYNCHRONIZED);
			pass(NS_PER_MS, slews_ppb[i] - 500000);
		}
		clockbound_update(&host.clockbound);
	}
}

static int64_t status_with(enum timesync_quality quality, uint64_t epoch)
{
	host.clock.quality = quality;
	host.clock.epoch = epoch;
	clockbound_update(&host.clockbound);
	return read_as_client();
}

static void only_utc_is_synchronized(void **state)
{
	(void)state;
	assert_int_equal(status_with(TIMESYNC_HOLDOVER, REFERENCE_EPOCH),
			 FREE_RUNNING);
	assert_int_equal(status_with(TIMESYNC_UNSYNCED, REFERENCE_EPOCH),
			 UNKNOWN);
	assert_int_equal(status_with(TIMESYNC_DISRUPTED, REFERENCE_EPOCH),
			 DISRUPTED);
	assert_string_equal(clockbound_fault(&host.clockbound), "");
	assert_int_equal(status_with(TIMESYNC_SYNCED, 7), UNKNOWN);
	assert_non_null(strstr(clockbound_fault(&host.clockbound), "not UTC"));
}

static void the_bound_covers_a_leap_second_ahead(void **state)
{
	(void)state;
	host.clock.leap = TIMESYNC_LEAP_DELETE;
	host.clock.void_after_ns = host.raw_ns + NS_PER_SEC;
	clockbound_update(&host.clockbound);
	pass(2 * NS_PER_SEC, 0);
	host.utc_ns += NS_PER_SEC;
	assert_int_equal(read_as_client(), SYNCHRONIZED);
}

static void the_generation_goes_on_and_skips_zero(void **state)
{
	struct clockbound second;

	(void)state;
	open_segment(&second);
	assert_non_null(strstr(clockbound_fault(&second), "another timesyncd"));
	clockbound_close(&host.clockbound);
	assert_int_equal(read_as_client(), UNKNOWN);
	open_segment(&host.clockbound);
	assert_int_equal(field(14, 2), 8);
	for (int i = 0; i < (65536 - 8) / 2; i++)
		clockbound_update(&host.clockbound);
	assert_int_equal(field(14, 2), 2);
}

static void another_file_is_left_alone(void **state)
{
	(void)state;
	unlink(host.path);
	assert_non_null(strstr(clockbound_fault(&host.clockbound), "removed"));
	clockbound_close(&host.clockbound);

	const int fd = open(host.path, O_WRONLY | O_CREAT, 0600);

	assert_int_equal(write(fd, "aaaa", 4), 4);
	close(fd);
	open_segment(&host.clockbound);
	assert_non_null(strstr(clockbound_fault(&host.clockbound), "is no"));
	assert_int_equal(field(0, 4), 0x61616161);
}

static struct timesync_clock host_pledged(void *ctx, int64_t raw_ns)
{
	(void)ctx;
	(void)raw_ns;
	return host.clock;
}

static void reopen(uint16_t version, bool of_cluster)
{
	const struct clockbound_host callbacks = {
		.clock = host_clock,
		.pace_ppb = host_pace_ppb,
		.pledged = of_cluster ? host_pledged : NULL,
	};

	clockbound_close(&host.clockbound);
	clockbound_open(&host.clockbound, host.loop, host.path, version,
			&callbacks);
	pass(100 * NS_PER_MS, 0);
	clockbound_update(&host.clockbound);
}

static void version_1_has_its_own_layout(void **state)
{
	const int64_t drift_ppb = field(64, 4);

	(void)state;
	reopen(1, false);
	assert_non_null(strstr(clockbound_fault(&host.clockbound), "version"));
	assert_int_equal(read_as_client(), UNKNOWN);
	unlink(host.path);
	reopen(1, false);
	assert_int_equal(field(8, 4), 72);
	assert_int_equal(field(12, 2), 1);
	assert_in_range(field(48, 8), 1, NS_PER_MS);
	assert_int_equal(field(56, 4), drift_ppb);
	assert_int_equal(field(64, 4), SYNCHRONIZED);
	host.clock.quality = TIMESYNC_DISRUPTED;
	clockbound_update(&host.clockbound);
	assert_int_equal(field(64, 4), UNKNOWN);
}

static void the_bound_among_nodes_foresees_steps(void **state)
{
	(void)state;
	host.clock.epoch = 0;
	reopen(2, true);
	assert_string_equal(clockbound_fault(&host.clockbound), "");
	/* The step ends 3 s before a midnight with a leap second. */
	clockbound_foresee(&host.clockbound, -28803 * NS_PER_SEC);
	host.wall_ns -= 28803 * NS_PER_SEC;
	assert_int_equal(read_as_client(), SYNCHRONIZED);
	host.clock.leap = TIMESYNC_LEAP_INSERT;
	clockbound_update(&host.clockbound);
	pass(3 * NS_PER_SEC, 0);
	host.wall_ns -= NS_PER_SEC;
	assert_int_equal(read_as_client(), SYNCHRONIZED);
	pass(30 * NS_PER_SEC, 0);
	clockbound_update(&host.clockbound);
	assert_non_null(strstr(clockbound_fault(&host.clockbound), "over 1 s"));
	assert_int_equal(status_with(TIMESYNC_UNSYNCED, 0), UNKNOWN);
	assert_non_null(strstr(clockbound_fault(&host.clockbound), "majority"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
	const struct CMUnitTest tests[] = {
		TEST(the_bound_holds_while_the_wall_clock_is_wrong),
		TEST(only_utc_is_synchronized),
		TEST(the_bound_covers_a_leap_second_ahead),
		TEST(the_generation_goes_on_and_skips_zero),
		TEST(version_1_has_its_own_layout),
		TEST(the_bound_among_nodes_foresees_steps),
		TEST(another_file_is_left_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
