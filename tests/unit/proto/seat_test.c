/* A node and its clone compete for one seat. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "proto/seat.h"

static const struct seat_claim node = {1, "192.0.2.3"};
static const struct seat_claim rebooted = {2, "192.0.2.3"};
static const struct seat_claim copy = {3, "192.0.2.4"};
static struct seat seat;
static struct seat_links links;

static enum seat_verdict hello(const struct seat_claim *claim)
{
	return seat_judge_hello(&seat, &links, claim, 1);
}

static enum seat_verdict answer(const struct seat_claim *claim)
{
	return seat_judge_answer(&seat, &links, claim, 1);
}

static int connect_node(void **state)
{
	(void)state;
	seat = (struct seat){0};
	links = (struct seat_links){.dialled_address = node.address};
	assert_int_equal(answer(&node), SEAT_GRANTED);
	links.out = true;
	links.in = &node;
	return 0;
}

static void a_clone_is_named_from_the_proof_until_it_stops(void **state)
{
	const char *addresses[SEAT_RIVALS_MAX];

	(void)state;
	assert_int_equal(hello(&copy), SEAT_TAKEN);
	seat_check_answered(&seat);
	assert_int_equal(seat_clones(&seat, 1, addresses), 0);
	assert_int_equal(hello(&copy), SEAT_CLONE);
	assert_int_equal(seat_clones(&seat, 1, addresses), 1);
	assert_string_equal(addresses[0], copy.address);
	assert_int_equal(seat_clones(&seat, 1 + SEAT_MEMORY_NS, addresses), 0);
}

static void a_clone_stays_one_until_the_node_moves_to_it(void **state)
{
	(void)state;
	assert_int_equal(hello(&copy), SEAT_TAKEN);
	seat_check_answered(&seat);
	assert_int_equal(hello(&copy), SEAT_CLONE);
	links.out = false;
	links.in = NULL;
	assert_int_equal(hello(&copy), SEAT_CLONE);
	assert_int_equal(hello(&rebooted), SEAT_GRANTED);
	assert_int_equal(answer(&copy), SEAT_GRANTED);
	assert_int_equal(hello(&copy), SEAT_GRANTED);
}

static void a_rebooted_node_waits_only_for_its_old_connections(void **state)
{
	(void)state;
	assert_int_equal(hello(&rebooted), SEAT_TAKEN);
	links.in = NULL;
	assert_int_equal(hello(&rebooted), SEAT_TAKEN);
	links.out = false;
	assert_int_equal(hello(&rebooted), SEAT_GRANTED);
	assert_int_equal(answer(&rebooted), SEAT_GRANTED);
}

static void a_dialled_clone_displaces_no_connected_node(void **state)
{
	(void)state;
	links.out = false;
	assert_int_equal(answer(&copy), SEAT_TAKEN);
	assert_int_equal(answer(&node), SEAT_GRANTED);
}

static void a_node_behind_nat_wins_over_an_earlier_clone(void **state)
{
	const struct seat_claim translated = {2, "198.51.100.1"};

	(void)state;
	links.out = false;
	links.in = &copy;
	assert_int_equal(hello(&translated), SEAT_TAKEN);
	seat_check_answered(&seat);
	assert_int_equal(hello(&translated), SEAT_TAKEN);
	assert_int_equal(answer(&rebooted), SEAT_GRANTED);
	links.out = true;
	links.in = NULL;
	assert_int_equal(hello(&translated), SEAT_GRANTED);
}

static void addresses_decide_between_copies_of_one_process(void **state)
{
	static const struct seat_claim forked = {1, "192.0.2.4"};

	(void)state;
	assert_int_equal(hello(&forked), SEAT_TAKEN);
	links.in = &forked;
	assert_int_equal(hello(&node), SEAT_GRANTED);
}

static void rivals_beyond_the_table_are_refused_too(void **state)
{
	struct seat_claim each = copy;

	(void)state;
	for (size_t i = 0; i <= SEAT_RIVALS_MAX; i++, each.incarnation++)
		assert_int_equal(hello(&each), SEAT_TAKEN);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, connect_node)
	const struct CMUnitTest tests[] = {
		TEST(a_clone_is_named_from_the_proof_until_it_stops),
		TEST(a_clone_stays_one_until_the_node_moves_to_it),
		TEST(a_rebooted_node_waits_only_for_its_old_connections),
		TEST(a_dialled_clone_displaces_no_connected_node),
		TEST(a_node_behind_nat_wins_over_an_earlier_clone),
		TEST(addresses_decide_between_copies_of_one_process),
		TEST(rivals_beyond_the_table_are_refused_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
