/* Cluster time on a node that hears of the shift late, or not at all. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "common/filetime.h"
#include "common/prng.h"
#include "timesyncd/core/scale.h"

#define START_NS (1800000000 * NS_PER_SEC)
#define BOUND_NS (5 * NS_PER_US)
#define RHO_PPB	 200000

/* The leader's state, and a node whose raw clock runs at another rate. */
struct world {
	struct prng prng;
	int64_t raw_ns, drift_ppb;
	uint64_t epoch;
	struct filetime time;
	struct scale scale;
};

static int64_t between(struct world *w, int64_t low, int64_t high)
{
	return low + (int64_t)prng_below(&w->prng, (uint64_t)(high - low + 1));
}

static int64_t stamp_ns(const struct world *w)
{
	return START_NS + w->raw_ns + units_scale_ppb(w->raw_ns, w->drift_ppb);
}

static int64_t truth_ns(const struct world *w)
{
	return stamp_ns(w) + shiftline_at(&w->time.line, stamp_ns(w));
}

static struct timesync_clock timeline(const struct world *w)
{
	return (struct timesync_clock){
		.quality = TIMESYNC_SYNCED,
		.epoch = w->epoch,
		.asof_ns = w->raw_ns,
		.offset_ns = stamp_ns(w) - w->raw_ns + BOUND_NS - 2,
		.bound_ns = BOUND_NS,
		.part_delay_ns = BOUND_NS,
		.drift_ppb = (int32_t)w->drift_ppb,
		.growth_ppb = 1,
		.void_after_ns = w->raw_ns + 600 * NS_PER_SEC,
	};
}

static enum rfs_err steer(struct world *w, struct filetime_order order)
{
	w->time = filetime_advance(w->time, stamp_ns(w) - w->time.ts_ns);
	order.serial = w->time.line.serial;
	return filetime_steer(&w->time, stamp_ns(w), &order);
}

static struct shiftline_guarantee guarantee(const struct world *w)
{
	return (struct shiftline_guarantee){
		w->epoch, stamp_ns(w) + SHIFTLINE_LEAD_NS, w->time.line};
}

static void hear(struct world *w)
{
	const struct timesync_clock clock = timeline(w);
	const struct shiftline_guarantee told = guarantee(w);

	(void)scale_learn(&w->scale, &clock, &told);
}

static struct timesync_clock show(struct world *w)
{
	const struct timesync_clock clock = timeline(w);

	return *scale_show(&w->scale, &clock, w->raw_ns);
}

static struct world new_world(uint64_t seed)
{
	struct world w = {.raw_ns = NS_PER_SEC, .epoch = 3};

	prng_seed(&w.prng, seed);
	w.drift_ppb = between(&w, -RHO_PPB, RHO_PPB);
	return w;
}

static int64_t middle_ns(const struct timesync_clock *clock, int64_t raw_ns)
{
	const struct interval at = timesync_clock_at(clock, raw_ns);

	return at.low_ns + (at.high_ns - at.low_ns) / 2;
}

static int32_t any_rate(struct world *w)
{
	/* Some are outside the band, and must be refused. */
	return (int32_t)(shiftline_band_ppb(
				 w->time.line.rate_ppb[SHIFTLINE_BENDS]) +
			 between(w, -3, 3) * (SHIFTLINE_RATE_MAX_PPB / 2));
}

/* I15, I16. The node is cut off, and its writer stalls, for minutes. */
static void run_storm(uint64_t seed, uint32_t *widened)
{
	struct world w = new_world(seed);
	int64_t cut_until_ns = 0, stalled_until_ns = 0;
	struct timesync_clock page;

	/* The leader's oscillator is odd, and a fast slew is under way. */
	if (seed % 3 == 0) {
		w.drift_ppb = between(&w, -PPB / 10, PPB / 10);
		assert_int_equal(
			steer(&w,
			      (struct filetime_order){
				      FILETIME_TURN, 0,
				      between(&w, 0, 400 * PPB),
				      (int32_t)(-w.drift_ppb - PPB / 12),
				      (int32_t)-w.drift_ppb}),
			RFS_ERR_OK);
	}
	hear(&w);
	page = show(&w);
	for (int i = 0; i < 3000; i++) {
		w.raw_ns += between(&w, 1, 2 * NS_PER_SEC);
		const struct interval at = timesync_clock_at(&page, w.raw_ns);

		assert_true(interval_is_empty(at) ||
			    interval_contains(at, truth_ns(&w)));
		if (between(&w, 0, 20) == 0)
			(void)!steer(&w,
				     (struct filetime_order){
					     FILETIME_ANNOUNCE, 0,
					     between(&w, 0, 1) *
						     between(&w, 0, 200 * PPB),
					     any_rate(&w), any_rate(&w)});
		if (between(&w, 0, 400) == 0)
			cut_until_ns = w.raw_ns + between(&w, 0, 500 * PPB);
		if (between(&w, 0, 200) == 0)
			stalled_until_ns = w.raw_ns + between(&w, 0, 200 * PPB);
		if (w.raw_ns < stalled_until_ns)
			continue;
		if (w.raw_ns > cut_until_ns && between(&w, 0, 9) == 0)
			hear(&w);
		page = show(&w);
		*widened += page.bound_ns > NS_PER_MS;
		if (page.quality == TIMESYNC_UNSYNCED)
			continue;
		assert_int_equal(page.bound_ns, page.part_delay_ns +
							page.part_drift_ns +
							page.part_unslewed_ns);
		assert_true(interval_is_empty(at) ||
			    middle_ns(&page, w.raw_ns) + 10 >=
				    at.low_ns + (at.high_ns - at.low_ns) / 2);
	}
}

static void the_bound_holds_and_time_rises_whatever_is_missed(void **state)
{
	uint32_t widened = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 90; seed++)
		run_storm(seed, &widened);
	assert_true(widened > 1000);
}

static void a_guaranteed_line_adds_nothing_to_the_bound(void **state)
{
	struct world w = new_world(1);

	(void)state;
	assert_int_equal(
		steer(&w, (struct filetime_order){FILETIME_STEP, 0,
						  12 * NS_PER_SEC, 0, -40000}),
		RFS_ERR_OK);
	for (int s = 0; s < 1000; s++) {
		w.raw_ns += NS_PER_SEC;
		if (s % 100 == 0)
			hear(&w);
		const struct timesync_clock page = show(&w);

		assert_in_range(page.bound_ns, BOUND_NS, BOUND_NS + 10);
		assert_in_range(page.growth_ppb, 1, 10);
		assert_true(page.void_after_ns > w.raw_ns + 7 * NS_PER_SEC);
	}
}

static void a_step_is_a_new_epoch_and_a_disruption(void **state)
{
	struct world w = new_world(1);
	struct filetime_order order = {.move = FILETIME_STEP,
				       .amount_ns = 100 * NS_PER_SEC};

	(void)state;
	hear(&w);
	assert_int_equal(steer(&w, order), RFS_ERR_OK);
	assert_int_equal(show(&w).epoch, 3);
	hear(&w);
	assert_int_equal(show(&w).epoch, 4);
	assert_int_equal(show(&w).disruptions, 1);
	order = (struct filetime_order){.move = FILETIME_STEP_BACK};
	assert_int_equal(steer(&w, order), RFS_ERR_OK);
	/* A daemon that starts after the step announces it too. */
	w.scale = (struct scale){.steps = 0};
	hear(&w);
	const struct timesync_clock page = show(&w);

	assert_int_equal(page.epoch, 5);
	assert_int_equal(page.disruptions, 2);
	assert_true(interval_contains(timesync_clock_at(&page, w.raw_ns),
				      truth_ns(&w)));
}

static void an_epoch_without_a_line_is_not_shown(void **state)
{
	struct world w = new_world(1);
	const struct shiftline_guarantee old = guarantee(&w);

	(void)state;
	assert_int_equal(show(&w).quality, TIMESYNC_UNSYNCED);
	assert_true(w.scale.waiting);
	hear(&w);
	assert_int_equal(show(&w).quality, TIMESYNC_SYNCED);
	w.epoch++;
	const struct timesync_clock next = timeline(&w);

	assert_false(scale_learn(&w.scale, &next, &old));
	assert_int_equal(show(&w).quality, TIMESYNC_HOLDOVER);
	assert_int_equal(show(&w).epoch, 3);
	w.raw_ns += SHIFTLINE_LEAD_NS;
	assert_int_equal(show(&w).quality, TIMESYNC_UNSYNCED);
	hear(&w);
	assert_int_equal(show(&w).epoch, 4);
}

/* The node was cut off with the old timeline, whose oscillator is faster. */
static void an_epoch_that_is_behind_does_not_set_the_page_back(void **state)
{
	struct world w = new_world(1);
	struct timesync_clock page, next;
	struct interval before, after;

	(void)state;
	hear(&w);
	page = show(&w);
	before = timesync_clock_at(&page, w.raw_ns);
	w.epoch++;
	hear(&w);
	next = timeline(&w);
	next.offset_ns -= 50 * NS_PER_MS;
	after = timesync_clock_at(scale_show(&w.scale, &next, w.raw_ns),
				  w.raw_ns);
	assert_true(after.high_ns >= before.low_ns);
	assert_true(interval_contains(after, truth_ns(&w) - 50 * NS_PER_MS));
}

static void a_minority_of_sources_changes_neither_line_nor_end(void **state)
{
	struct world w = new_world(1);
	struct shiftline_guarantee told[3] = {guarantee(&w), guarantee(&w),
					      guarantee(&w)};
	struct shiftline_guarantee agreed;

	(void)state;
	told[0].until_ts_ns = INT64_MAX;
	told[1].until_ts_ns++;
	assert_true(scale_agreed(told, 3, &agreed));
	assert_int_equal(agreed.until_ts_ns, told[1].until_ts_ns);
	told[0].line.origin_ns = NS_PER_SEC;
	assert_true(scale_agreed(told, 3, &agreed));
	assert_int_equal(agreed.line.origin_ns, 0);
	assert_false(scale_agreed(told, 2, &agreed));
}

static void any_line_from_the_network_is_harmless(void **state)
{
	static const int64_t values[] = {0, 1, START_NS, INT64_MAX, INT64_MIN};
	struct world w = new_world(1);
	uint32_t taken = 0;

	(void)state;
	for (int i = 0; i < 5000; i++) {
		const struct timesync_clock clock = timeline(&w);
		struct shiftline_guarantee told = {.epoch = w.epoch};
		uint8_t image[SHIFTLINE_GUARANTEE_BYTES];

		told.until_ts_ns = values[between(&w, 0, 4)];
		told.line = (struct shiftline){
			(uint32_t)i + 1,
			(uint32_t)between(&w, 0, 1),
			values[between(&w, 0, 4)],
			values[between(&w, 0, 4)],
			{values[between(&w, 0, 4)], values[between(&w, 0, 4)]},
			{any_rate(&w), any_rate(&w), any_rate(&w)},
		};
		shiftline_guarantee_encode(&told, image);
		if (!shiftline_guarantee_decode(
			    (struct bytes){image, sizeof(image)}, &told))
			continue;
		taken += scale_learn(&w.scale, &clock, &told);
		assert_true(llabs(show(&w).drift_ppb) < 2000000);
	}
	assert_true(taken > 100);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			the_bound_holds_and_time_rises_whatever_is_missed),
		cmocka_unit_test(a_guaranteed_line_adds_nothing_to_the_bound),
		cmocka_unit_test(a_step_is_a_new_epoch_and_a_disruption),
		cmocka_unit_test(an_epoch_without_a_line_is_not_shown),
		cmocka_unit_test(
			an_epoch_that_is_behind_does_not_set_the_page_back),
		cmocka_unit_test(
			a_minority_of_sources_changes_neither_line_nor_end),
		cmocka_unit_test(any_line_from_the_network_is_harmless),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
