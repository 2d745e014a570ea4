/* The choice of sources (core/follower.h) and their vote (core/vote.h), in
 * small worlds. Every interval of every follower is held against the truth. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/units.h"
#include "tests/sim/clock/hierarchy.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/vote.h"

#define RELAY(n) (HIERARCHY_NODES + (n))

static struct measure measure;

static struct hierarchy *world(uint32_t relays, uint32_t leaves, bool unnamed)
{
	const struct hierarchy_plan plan = {
		.relays = relays,
		.leaves = leaves,
		.sync_interval_ns = 4 * NS_PER_SEC,
		.target_bound_ns = NS_PER_MS,
		.unnamed_sites = unnamed,
		.seed = 1,
	};

	measure_init(&measure);
	return hierarchy_new(&plan, &measure);
}

static void run_s(struct hierarchy *h, int64_t seconds)
{
	hierarchy_run(h, seconds * NS_PER_SEC);
}

static void end(struct hierarchy *h)
{
	hierarchy_free(h);
	assert_true(measure.checks > 0);
	assert_int_equal(measure.violations, 0);
}

static const struct timesync_clock *clock_of(const struct hierarchy *h,
					     uint32_t index)
{
	return timesync_clock(h->hosts[index].timesync);
}

static uint32_t tier_of(const struct hierarchy *h, uint32_t index)
{
	return follower_offer(h->hosts[index].follower,
			      h->hosts[index].timesync)
		.tier;
}

/* One bit for the index of each source. */
static uint32_t sources_of(const struct hierarchy *h, uint32_t index)
{
	const struct follower *f = h->hosts[index].follower;
	uint32_t mask = 0;

	for (uint32_t i = 0; i < f->count; i++)
		if (f->candidates[i].chosen)
			mask |= 1u << (f->candidates[i].id - 1);
	return mask;
}

static void assert_all_synced(const struct hierarchy *h, uint64_t epoch)
{
	for (uint32_t i = HIERARCHY_NODES; i < h->count; i++) {
		if (h->hosts[i].dead)
			continue;
		assert_int_equal(clock_of(h, i)->quality, TIMESYNC_SYNCED);
		assert_int_equal(clock_of(h, i)->epoch, epoch);
	}
}

static uint64_t asked_of_nodes(const struct hierarchy *h)
{
	return h->hosts[0].asked_by_leaves + h->hosts[1].asked_by_leaves +
	       h->hosts[2].asked_by_leaves;
}

static void leaves_find_near_relays_and_spare_the_nodes(void **state)
{
	struct hierarchy *h = world(9, 3, true);
	uint64_t asked;

	(void)state;
	run_s(h, 15);
	asked = asked_of_nodes(h);
	run_s(h, 10);
	assert_all_synced(h, 1);
	assert_int_equal(asked_of_nodes(h), asked);
	for (uint32_t i = 0; i < 9; i++)
		assert_int_equal(sources_of(h, RELAY(i)), 07);
	assert_int_equal(sources_of(h, RELAY(9)), 01110);
	assert_int_equal(tier_of(h, RELAY(9)), 3);
	end(h);
}

/* Site 2 is as near to the nodes by any site's relays. */
static void a_named_site_comes_first(void **state)
{
	struct hierarchy *h = world(9, 3, false);

	(void)state;
	run_s(h, 15);
	for (uint32_t site = 0; site < 3; site++)
		assert_int_equal(sources_of(h, RELAY(9) + site),
				 01110u << site);
	end(h);
}

static void a_new_epoch_reaches_the_leaves_within_round_trips(void **state)
{
	struct hierarchy *h = world(3, 3, false);

	(void)state;
	run_s(h, 20);
	h->measuring = true;
	hierarchy_elect(h, 2, 2, NS_PER_SEC);
	hierarchy_run(h, 1200 * NS_PER_MS);
	assert_all_synced(h, 2);
	assert_int_equal(measure.unusable, 0);
	end(h);
}

static void leaves_fail_over_to_other_relays_and_then_to_nodes(void **state)
{
	struct hierarchy *h = world(3, 1, false);

	(void)state;
	run_s(h, 15);
	h->measuring = true;
	h->hosts[RELAY(0)].dead = true;
	run_s(h, 10);
	assert_all_synced(h, 1);
	assert_int_equal(sources_of(h, RELAY(3)), 060);
	h->hosts[RELAY(1)].dead = h->hosts[RELAY(2)].dead = true;
	run_s(h, 15);
	assert_all_synced(h, 1);
	assert_int_equal(sources_of(h, RELAY(3)), 07);
	assert_int_equal(measure.unusable, 0);
	end(h);
}

static void relays_that_lose_the_nodes_do_not_follow_in_a_circle(void **state)
{
	struct hierarchy *h = world(3, 1, false);

	(void)state;
	run_s(h, 15);
	h->hosts[RELAY(0)].cut_from_nodes = true;
	run_s(h, 15);
	assert_all_synced(h, 1);
	assert_int_equal(tier_of(h, RELAY(0)), 3);
	for (uint32_t i = 0; i < 4; i++)
		h->hosts[RELAY(i)].cut_from_nodes = true;
	run_s(h, 20);
	for (uint32_t second = 0; second < 20; second++) {
		run_s(h, 1);
		for (uint32_t i = 0; i < 4; i++)
			assert_int_equal(clock_of(h, RELAY(i))->quality,
					 TIMESYNC_HOLDOVER);
	}
	h->hosts[RELAY(1)].cut_from_nodes = false;
	hierarchy_elect(h, 1, 2, NS_PER_SEC);
	run_s(h, 25);
	assert_all_synced(h, 2);
	end(h);
}

static void a_relay_never_takes_time_from_one_below_it(void **state)
{
	struct hierarchy *h = world(2, 0, false);
	struct follower *f = h->hosts[RELAY(0)].follower;
	struct follower_offer offer = {
		.tier = 3, .above_count = 1, .above = {99}};

	(void)state;
	assert_true(follower_heard(f, RELAY(1) + 1, &offer, 1));
	offer.tier = FOLLOWER_TIER_MAX;
	assert_false(follower_heard(f, RELAY(1) + 1, &offer, 1));
	offer.tier = 3;
	offer.above[0] = f->config.tag;
	assert_false(follower_heard(f, RELAY(1) + 1, &offer, 1));
	hierarchy_free(h);
}

/* The liar is the leaf's nearest relay, so it answers first. */
static void one_liar_of_three_is_dropped_and_misleads_nobody(void **state)
{
	(void)state;
	for (int kind = 0; kind < 2; kind++) {
		struct hierarchy *h = world(3, 1, false);
		struct hierarchy_host *leaf = &h->hosts[RELAY(3)];

		h->hosts[RELAY(0)].lie_ns = kind == 0 ? 2 * NS_PER_SEC : 0;
		h->hosts[RELAY(0)].lie_epochs = kind == 1 ? 1000 : 0;
		leaf->dead = true;
		run_s(h, 10);
		hierarchy_wake(h, RELAY(3));
		run_s(h, 15);
		assert_all_synced(h, 1);
		assert_int_equal(sources_of(h, RELAY(3)), 060);
		assert_int_equal(clock_of(h, RELAY(3))->disruptions, 0);
		end(h);
	}
}

static void a_jump_is_noticed_with_a_single_source(void **state)
{
	struct hierarchy *h = world(1, 1, false);

	(void)state;
	run_s(h, 15);
	h->hosts[RELAY(1)].clock.raw_ahead_ns += NS_PER_SEC;
	run_s(h, 5);
	measure.violations = 0; /* nobody can know before the next poll */
	run_s(h, 5);
	assert_all_synced(h, 1);
	assert_int_equal(clock_of(h, RELAY(1))->disruptions, 1);
	end(h);
}

static void a_follower_is_no_better_than_its_sources(void **state)
{
	struct hierarchy *h = world(1, 1, false);

	(void)state;
	run_s(h, 15);
	h->hosts[0].dead = h->hosts[1].dead = true;
	run_s(h, 25);
	assert_int_equal(clock_of(h, 2)->quality, TIMESYNC_HOLDOVER);
	assert_int_equal(sources_of(h, RELAY(0)), 04);
	assert_int_equal(clock_of(h, RELAY(0))->quality, TIMESYNC_HOLDOVER);
	assert_int_equal(clock_of(h, RELAY(1))->quality, TIMESYNC_HOLDOVER);
	end(h);
}

/* The relays announce a leap second on 31 December 2006; then their UTC steps.
 */
static void a_leap_and_a_step_of_utc_pass_down(void **state)
{
	struct hierarchy *h = world(3, 1, false);
	const struct timesync_clock *leaf = clock_of(h, RELAY(3));
	const int64_t step_ns = 700 * NS_PER_MS;
	int64_t before_ns;

	(void)state;
	hierarchy_elect(h, 0, REFERENCE_EPOCH, 14644895 * NS_PER_SEC);
	for (uint32_t i = 0; i < 3; i++)
		h->hosts[RELAY(i)].leap = TIMESYNC_LEAP_INSERT;
	run_s(h, 20);
	assert_all_synced(h, REFERENCE_EPOCH);
	assert_int_equal(leaf->leap, TIMESYNC_LEAP_INSERT);
	assert_int_equal(measure.violations, 0);
	before_ns = leaf->offset_ns;
	for (uint32_t i = 0; i < 3; i++)
		h->hosts[RELAY(i)].lie_ns = step_ns;
	run_s(h, 25);
	assert_all_synced(h, REFERENCE_EPOCH);
	assert_int_equal(leaf->disruptions, 0);
	assert_int_equal(sources_of(h, RELAY(3)), 070);
	assert_in_range(leaf->offset_ns - before_ns, step_ns - 50 * NS_PER_MS,
			step_ns + 50 * NS_PER_MS);
	hierarchy_free(h);
}

/* As after the cluster was made anew. */
static void a_lower_epoch_is_taken_once_it_lasts(void **state)
{
	struct hierarchy *h = world(3, 1, false);

	(void)state;
	for (uint32_t i = 0; i < 3; i++)
		h->hosts[RELAY(i)].lie_epochs = 5;
	run_s(h, 15);
	assert_int_equal(clock_of(h, RELAY(3))->epoch, 6);
	for (uint32_t i = 0; i < 3; i++)
		h->hosts[RELAY(i)].lie_epochs = 0;
	run_s(h, 8);
	assert_int_equal(clock_of(h, RELAY(3))->epoch, 6);
	run_s(h, 25);
	assert_all_synced(h, 1);
	hierarchy_free(h);
}

static void one_voice_of_three_decides_nothing(void **state)
{
	static const struct timesync t = {.config.follows = true,
					  .peer_count = 3};
	const struct select_voice own = {{0, 100}, true},
				  none = {.heard = false};
	struct select_voice voices[3] = {{{90, 95}, true}};
	struct select_result got = vote_judge(&t, &own, voices, -1);

	(void)state;
	assert_int_equal(got.verdict, SELECT_ALONE);
	assert_int_equal(got.truth.low_ns, 0);
	assert_int_equal(vote_judge(&t, &none, voices, -1).verdict,
			 SELECT_NOTHING);
	voices[1] = own;
	assert_int_equal(vote_judge(&t, &none, voices, -1).verdict,
			 SELECT_AGREED);
}

/* The leader, relays and leaves are up to 10 % off, each in its own way. */
static void any_oscillator_is_followed_through_the_tiers(void **state)
{
	static const int64_t rates_ppm[] = {100000, -100000, 480, -50000, 0};
	struct hierarchy *h = world(3, 4, false);

	(void)state;
	for (uint32_t i = 0; i < h->count; i++) {
		h->hosts[i].clock.limit_ppb = PPB / 10;
		clocks_set_rate(&h->hosts[i].clock, h->now_ns,
				rates_ppm[i % 5] * 1000);
	}
	run_s(h, 600);
	assert_all_synced(h, 1);
	for (uint32_t i = 0; i < h->count; i++) {
		assert_int_equal(clock_of(h, i)->disruptions, 0);
		assert_in_range(clock_of(h, i)->growth_ppb, 0, 1000000);
	}
	end(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_oscillator_is_followed_through_the_tiers),
		cmocka_unit_test(leaves_find_near_relays_and_spare_the_nodes),
		cmocka_unit_test(a_named_site_comes_first),
		cmocka_unit_test(
			a_new_epoch_reaches_the_leaves_within_round_trips),
		cmocka_unit_test(
			leaves_fail_over_to_other_relays_and_then_to_nodes),
		cmocka_unit_test(
			relays_that_lose_the_nodes_do_not_follow_in_a_circle),
		cmocka_unit_test(a_relay_never_takes_time_from_one_below_it),
		cmocka_unit_test(
			one_liar_of_three_is_dropped_and_misleads_nobody),
		cmocka_unit_test(a_jump_is_noticed_with_a_single_source),
		cmocka_unit_test(a_follower_is_no_better_than_its_sources),
		cmocka_unit_test(a_leap_and_a_step_of_utc_pass_down),
		cmocka_unit_test(a_lower_epoch_is_taken_once_it_lasts),
		cmocka_unit_test(one_voice_of_three_decides_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
