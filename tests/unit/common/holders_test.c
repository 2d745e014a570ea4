/* The rule for copies, and the figures of df against a writer that goes on
 * until it is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/holders.h"
#include "common/prng.h"

#define NODES 7u

static const struct holders three = {.voters = 07};
static const struct holders two_and_witness = {.voters = 07, .witnesses = 04};

static struct holders_space space_of(struct holders holders, uint64_t a,
				     uint64_t b, uint64_t c)
{
	const struct holders_space members[] = {
		{1000, a}, {2000, b}, {3000, c}, {4000, 500}};

	return holders_space(&holders, members, 4);
}

static void a_majority_decides(void **state)
{
	(void)state;
	assert_int_equal(space_of(three, 67, 668, 900).free_bytes, 668);
	assert_int_equal(space_of(three, 67, 668, 900).total_bytes, 2000);
	assert_int_equal(space_of(three, 0, 0, 900).free_bytes, 0);
	assert_int_equal(space_of(three, 0, 0, 900).total_bytes, 2000);
}

static void a_witness_adds_its_room_to_the_smaller_node(void **state)
{
	struct holders excused = two_and_witness;

	(void)state;
	assert_int_equal(space_of(two_and_witness, 100, 851, 30).free_bytes,
			 130);
	assert_int_equal(space_of(two_and_witness, 100, 851, 30).total_bytes,
			 1030);
	assert_int_equal(space_of(two_and_witness, 100, 110, 30).free_bytes,
			 110);
	assert_int_equal(space_of(two_and_witness, 0, 851, 0).free_bytes, 0);
	assert_int_equal(space_of(two_and_witness, 0, 0, 851).free_bytes, 0);
	excused.excused = 04;
	assert_int_equal(space_of(excused, 0, 851, 0).free_bytes, 851);
}

static void a_joining_node_stands_in_for_a_witness_only(void **state)
{
	struct holders holders = two_and_witness;

	(void)state;
	assert_false(holders_suffice(&holders, 011));
	holders.joining = 010;
	assert_true(holders_suffice(&holders, 011));
	assert_false(holders_suffice(&holders, 014));
	assert_false(holders_suffice(&holders, 010));
	assert_int_equal(space_of(holders, 851, 0, 0).free_bytes, 500);
	holders.witnesses = 0;
	assert_false(holders_suffice(&holders, 011));
}

static void both_sets_of_a_change_must_agree(void **state)
{
	const struct holders joint = {.voters = 015, .voters_before = 07};

	(void)state;
	assert_false(holders_suffice(&joint, 03));
	assert_true(holders_suffice(&joint, 05));
	assert_int_equal(space_of(joint, 900, 900, 10).free_bytes, 500);
}

/* One byte, as an upload sends it. False: it is refused. */
static bool write_byte(const struct holders *holders,
		       struct holders_space *members)
{
	uint32_t set = 0;

	for (uint32_t i = 0; i < NODES; i++)
		if (!(holders->witnesses >> i & 1) && members[i].free_bytes > 0)
			set |= 1u << i;
	for (uint32_t i = 0; i < NODES && !holders_suffice(holders, set); i++)
		if (holders->witnesses >> i & 1 &&
		    (holders->excused >> i & 1 || members[i].free_bytes > 0))
			set |= 1u << i;
	if (!holders_suffice(holders, set))
		return false;
	for (uint32_t i = 0; i < NODES; i++)
		members[i].free_bytes -= (set & ~holders->excused) >> i & 1;
	return true;
}

static void each_byte_that_is_shown_can_be_written(void **state)
{
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (int round = 0; round < 3000; round++) {
		const uint32_t count = 1 + (uint32_t)prng_below(&prng, NODES);
		struct holders holders = {.voters = (1u << count) - 1};
		struct holders_space members[NODES];

		holders.witnesses =
			(1u << prng_below(&prng, count / 2 + 1)) - 1;
		holders.excused = round % 4 == 0 ? holders.witnesses : 0;
		holders.joining = (uint32_t)prng_below(&prng, 1u << NODES) &
				  ~holders.voters;
		for (uint32_t i = 0; i < NODES; i++)
			members[i] =
				prng_below(&prng, 5) == 0
					? (struct holders_space){0, 0}
					: (struct holders_space){
						  100, prng_below(&prng, 30)};
		uint64_t left =
			holders_space(&holders, members, NODES).free_bytes;

		while (write_byte(&holders, members))
			assert_int_equal(holders_space(&holders, members, NODES)
						 .free_bytes,
					 --left);
		assert_int_equal(left, 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_majority_decides),
		cmocka_unit_test(a_witness_adds_its_room_to_the_smaller_node),
		cmocka_unit_test(a_joining_node_stands_in_for_a_witness_only),
		cmocka_unit_test(both_sets_of_a_change_must_agree),
		cmocka_unit_test(each_byte_that_is_shown_can_be_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
