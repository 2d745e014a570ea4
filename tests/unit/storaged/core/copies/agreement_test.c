/* Who is outvoted by which digests, and who is not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/copies/agreement.h"

#define VOTERS 7u /* three of them; the fourth node is a learner */

struct votes {
	struct digests of[4];
	uint64_t agreed_index;
};

static bool is_majority(const void *ctx, uint32_t set)
{
	(void)ctx;
	return __builtin_popcount(set & VOTERS) >= 2;
}

/* One letter for each node's state at that entry; '-': it has no digest. */
static void vote(struct votes *votes, uint64_t index, const char *states)
{
	for (uint32_t i = 0; states[i]; i++)
		if (states[i] != '-')
			agreement_core_add(
				&votes->of[i],
				&(struct digest){index, 1, 100,
						 (uint64_t)states[i]});
}

static struct agreement_verdict judge(const struct votes *votes, uint32_t self)
{
	return agreement_core_judge(&(struct agreement_nodes){
		.digests = votes->of,
		.count = 4,
		.self = self,
		.agreed_index = votes->agreed_index,
		.is_majority = is_majority,
	});
}

static void a_majority_outvotes_voters_and_learners(void **state)
{
	struct votes votes = {0};

	(void)state;
	vote(&votes, 5, "abbc");
	assert_true(judge(&votes, 0).is_outvoted);
	assert_int_equal(judge(&votes, 0).differing, 6);
	assert_true(judge(&votes, 3).is_outvoted);
	assert_int_equal(judge(&votes, 1).agreed_index, 5);
	assert_int_equal(judge(&votes, 1).differing, 0);
}

static void nobody_is_outvoted_without_a_majority(void **state)
{
	static const char *const cases[] = {"ab--", "abc-", "ab-b"};

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct votes votes = {0};

		vote(&votes, 4, "aaaa");
		vote(&votes, 5, cases[i]);
		const struct agreement_verdict verdict = judge(&votes, 0);

		assert_false(verdict.is_outvoted);
		assert_int_equal(verdict.agreed_index, 4);
		assert_int_equal(verdict.differing_index, 5);
	}
}

static void only_digests_of_the_same_entry_are_compared(void **state)
{
	struct votes votes = {0};

	(void)state;
	vote(&votes, 5, "abb-");
	votes.of[1].list[0].term++;
	votes.of[2].list[0].ts_ns++;
	vote(&votes, 6, "a---");
	vote(&votes, 7, "-bb-");
	assert_int_equal(judge(&votes, 0).differing, 0);
	assert_int_equal(judge(&votes, 0).agreed_index, 0);
}

static void a_difference_that_has_ended_does_not_count(void **state)
{
	struct votes votes = {0};

	(void)state;
	vote(&votes, 5, "abb-");
	vote(&votes, 6, "cc--");
	assert_int_equal(judge(&votes, 0).agreed_index, 6);
	votes.agreed_index = 6;
	votes.of[1].count--;
	assert_false(judge(&votes, 0).is_outvoted);
}

static void the_list_keeps_the_newest_digests(void **state)
{
	struct votes votes = {0};

	(void)state;
	for (uint64_t index = 1; index <= AGREEMENT_DIGESTS_MAX + 2; index++)
		vote(&votes, index, "a");
	assert_int_equal(votes.of[0].list[0].index, 3);
	vote(&votes, 4, "b");
	assert_int_equal(votes.of[0].count, 2);
	assert_int_equal(votes.of[0].list[1].sum, 'b');
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_majority_outvotes_voters_and_learners),
		cmocka_unit_test(nobody_is_outvoted_without_a_majority),
		cmocka_unit_test(only_digests_of_the_same_entry_are_compared),
		cmocka_unit_test(a_difference_that_has_ended_does_not_count),
		cmocka_unit_test(the_list_keeps_the_newest_digests),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
