/* The order of a cascade, and which hops and peers count as slow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "storaged/core/copies/cascade.h"

#define NOW_NS (100 * NS_PER_SEC)
#define PACE   (100 * MIB)

static uint32_t digits_of(const struct cascade_route *route)
{
	uint32_t digits = 0;

	for (uint32_t i = 0; i < route->count; i++)
		digits = 10 * digits + route->nodes[i];
	return digits;
}

static uint32_t order_at(struct cascade *cascade, int64_t now_ns)
{
	struct cascade_route route = {{2, 9, 1, 5}, 4};

	cascade_order(cascade, 3, 0, &route, now_ns);
	return digits_of(&route);
}

static void chunks_follow_the_ring_but_for_a_rare_probe(void **state)
{
	struct cascade cascade = {0};

	(void)state;
	assert_int_equal(order_at(&cascade, NOW_NS), 9125);
	for (int i = 0; i < 100; i++)
		assert_int_equal(order_at(&cascade, NOW_NS + NS_PER_SEC), 5912);
	assert_int_equal(order_at(&cascade, NOW_NS + 3 * NS_PER_SEC), 9125);
	assert_int_equal(order_at(&cascade, NOW_NS + 6 * NS_PER_SEC), 5912);

	cascade_measure(&cascade, PACE, NS_PER_SEC, NOW_NS + 3 * NS_PER_SEC);
	for (int i = 0; i < 100; i++)
		assert_int_equal(order_at(&cascade, NOW_NS + 8 * NS_PER_SEC),
				 5912);
	cascade_measure(&cascade, PACE / 3, NS_PER_SEC,
			NOW_NS + 8 * NS_PER_SEC);
	assert_int_equal(order_at(&cascade, NOW_NS + 8 * NS_PER_SEC), 9125);
}

static void the_leader_is_last_unless_others_upload(void **state)
{
	struct cascade cascade = {.probe_ns = INT64_MAX};
	struct cascade_route route = {{2, 9, 1, 5}, 4};

	(void)state;
	cascade_note_rival(&cascade, 64 * KIB, NOW_NS);
	cascade_order(&cascade, 3, 9, &route, NOW_NS);
	assert_int_equal(digits_of(&route), 5129);
	cascade_note_rival(&cascade, MIB, NOW_NS);
	cascade_order(&cascade, 3, 9, &route, NOW_NS + NS_PER_SEC);
	assert_int_equal(digits_of(&route), 5912);
	cascade_order(&cascade, 3, 9, &route, NOW_NS + 3 * NS_PER_SEC);
	assert_int_equal(digits_of(&route), 5129);
}

static void a_peer_that_was_aside_must_prove_itself(void **state)
{
	struct cascade_peer peer = {0};

	(void)state;
	for (int i = 0; i < 3; i++)
		cascade_credit(&peer);
	assert_true(cascade_is_proven(&peer));
	cascade_set_aside(&peer, NOW_NS);
	cascade_credit(&peer);
	assert_false(cascade_is_proven(&peer));
}

static void a_route_loses_all_of_a_part_or_nothing(void **state)
{
	struct cascade_route route = {{1, 2, 4}, 3};

	(void)state;
	assert_false(cascade_route_remove(&route,
					  &(struct cascade_route){{4, 5}, 2}));
	assert_int_equal(digits_of(&route), 124);
	assert_true(cascade_route_remove(&route,
					 &(struct cascade_route){{4, 1}, 2}));
	assert_int_equal(digits_of(&route), 2);
}

static void small_uploads_go_directly_unless_they_are_many(void **state)
{
	(void)state;
	assert_false(cascade_is_worthwhile(100 * KIB, 0));
	assert_true(cascade_is_worthwhile(100 * KIB, 200 * KIB));
	assert_true(cascade_is_worthwhile(MIB, 0));
}

static void the_pace_is_the_best_recent_rate(void **state)
{
	struct cascade cascade = {0};

	(void)state;
	cascade_measure(&cascade, 2 * PACE, NS_PER_SEC, NOW_NS);
	cascade_measure(&cascade, 4 * KIB, 1, NOW_NS);
	cascade_measure(&cascade, MIB, NS_PER_SEC, NOW_NS + NS_PER_SEC);
	assert_int_equal(cascade.pace_bytes_per_sec, 2 * PACE);
	assert_true(cascade_slice_bytes(&cascade) >= MIB);
	cascade_measure(&cascade, MIB, NS_PER_SEC, NOW_NS + 5 * NS_PER_SEC);
	assert_int_equal(cascade.pace_bytes_per_sec, MIB);
	assert_int_equal(cascade_slice_bytes(&cascade), 32 * KIB);
}

/* The backlog stays the same. */
static bool turns_slow(struct cascade_hop *hop, uint64_t bytes_per_sec, int ms)
{
	bool is_slow = false;

	for (; ms > 0; ms -= CASCADE_LOOK_MS) {
		hop->sent += bytes_per_sec / 1000 * CASCADE_LOOK_MS;
		hop->received += bytes_per_sec / 1000 * CASCADE_LOOK_MS;
		is_slow |= cascade_hop_is_slow(hop);
	}
	return is_slow;
}

static void a_hop_may_share_its_link_and_lose_a_packet(void **state)
{
	struct cascade_hop hop = {.sent = 24 * MIB, .pace_bytes_per_sec = PACE};

	(void)state;
	assert_false(turns_slow(&hop, PACE / 2, 5000));
	assert_false(turns_slow(&hop, 0, 300));
	assert_false(turns_slow(&hop, PACE, 100));
	assert_false(turns_slow(&hop, PACE / 4, 1000));
	assert_true(turns_slow(&hop, PACE / 4, 300));
	assert_false(turns_slow(&hop, PACE, 100));
	assert_true(turns_slow(&hop, PACE / 10, 400));
}

static void a_hop_with_little_to_do_only_has_to_reply(void **state)
{
	struct cascade_hop hop = {.sent = 1, .pace_bytes_per_sec = PACE};

	(void)state;
	assert_false(turns_slow(&hop, KIB, 5000));
	assert_true(turns_slow(&hop, 0, 500));
}

static int64_t seconds_aside(struct cascade_peer *peer, int64_t *now_ns)
{
	int64_t seconds = 0;

	cascade_set_aside(peer, *now_ns);
	cascade_set_aside(peer, *now_ns); /* each of its chunks reports it */
	for (; cascade_is_aside(peer, *now_ns); *now_ns += NS_PER_SEC)
		seconds++;
	return seconds;
}

static void a_peer_that_fails_again_stays_aside_longer(void **state)
{
	struct cascade_peer peer = {0};
	int64_t now_ns = NOW_NS;

	(void)state;
	for (int64_t seconds = 1; seconds <= 32; seconds *= 2)
		assert_int_equal(seconds_aside(&peer, &now_ns), seconds);
	assert_int_equal(seconds_aside(&peer, &now_ns), 32);
	for (int i = 0; i < 32; i++)
		cascade_credit(&peer);
	assert_int_equal(seconds_aside(&peer, &now_ns), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(chunks_follow_the_ring_but_for_a_rare_probe),
		cmocka_unit_test(the_leader_is_last_unless_others_upload),
		cmocka_unit_test(a_peer_that_was_aside_must_prove_itself),
		cmocka_unit_test(a_route_loses_all_of_a_part_or_nothing),
		cmocka_unit_test(
			small_uploads_go_directly_unless_they_are_many),
		cmocka_unit_test(the_pace_is_the_best_recent_rate),
		cmocka_unit_test(a_hop_may_share_its_link_and_lose_a_packet),
		cmocka_unit_test(a_hop_with_little_to_do_only_has_to_reply),
		cmocka_unit_test(a_peer_that_fails_again_stays_aside_longer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
