/* The order of evidence for the date, by examples and against a plain count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/evidence.h"
#include "common/prng.h"

#define HOUR_NS	  (3600 * NS_PER_SEC)
#define NOW_NS	  (RAFTFS_RELEASE_S * NS_PER_SEC)
#define AT(hours) (NOW_NS + (hours) * HOUR_NS)
#define CLOCK(worth, hours)                                                    \
	{                                                                      \
		EVIDENCE_##worth,                                              \
		{                                                              \
			AT(hours), AT(hours)                                   \
		}                                                              \
	}

/* The log has reached the hour -1. */
#define WEIGH(hosts, ...)                                                      \
	weigh(hosts, (const struct evidence_clock[]){__VA_ARGS__},             \
	      sizeof((const struct evidence_clock[]){__VA_ARGS__}) /           \
		      sizeof(struct evidence_clock))

static struct evidence_verdict
weigh(uint32_t hosts, const struct evidence_clock *clocks, uint32_t count)
{
	return evidence_weigh(&(struct evidence){.clocks = clocks,
						 .count = count,
						 .host_count = hosts,
						 .past_ns = AT(-1)});
}

static void expect(struct evidence_verdict verdict, enum evidence_rank rank,
		   int64_t hours, int64_t floor_ns)
{
	assert_int_equal(verdict.rank, rank);
	assert_int_equal(verdict.date.low_ns, AT(hours));
	assert_int_equal(verdict.date.high_ns, AT(hours));
	assert_int_equal(verdict.floor_ns, floor_ns);
}

static void utc_and_the_word_overrule_all_clocks(void **state)
{
	const struct evidence_clock set = CLOCK(SET, 5);
	const struct interval utc = {AT(-7), AT(-7)}, word = {AT(-9), AT(-9)};
	const struct interval router = {HOUR_NS, HOUR_NS};
	struct evidence e = {&utc, &word, &set, 1, 1, AT(-1)};

	(void)state;
	expect(evidence_weigh(&e), EVIDENCE_UTC, -7, EVIDENCE_LEAST_NS);
	e.utc = &router;
	expect(evidence_weigh(&e), EVIDENCE_WORD, -9, EVIDENCE_LEAST_NS);
	e.word = &router;
	expect(evidence_weigh(&e), EVIDENCE_WORD, 5, EVIDENCE_LEAST_NS);
}

static void a_majority_overrules_one_clock_of_any_worth(void **state)
{
	(void)state;
	expect(WEIGH(3, CLOCK(SET, 8), CLOCK(BOOTED, 0), CLOCK(BOOTED, 0)),
	       EVIDENCE_MAJORITY, 0, AT(-1));
	expect(WEIGH(3, CLOCK(KEPT, -8), CLOCK(BOOTED, 0), CLOCK(BOOTED, 0)),
	       EVIDENCE_MAJORITY, 0, AT(-1));
}

static void booted_clocks_are_no_evidence_against_the_past(void **state)
{
	const struct evidence_verdict verdict = WEIGH(
		3, CLOCK(BOOTED, -90), CLOCK(BOOTED, -90), CLOCK(LOST, 0));

	(void)state;
	assert_int_equal(verdict.rank, EVIDENCE_NONE);
	assert_int_equal(verdict.guess_ns, AT(-1));
	assert_int_equal(verdict.floor_ns, AT(-1));
}

static void clocks_that_were_kept_or_set_are(void **state)
{
	(void)state;
	expect(WEIGH(3, CLOCK(KEPT, -5), CLOCK(SET, -5), CLOCK(BOOTED, 0)),
	       EVIDENCE_MAJORITY, -5, EVIDENCE_LEAST_NS);
	expect(WEIGH(3, CLOCK(SET, -5), CLOCK(SET, -5), CLOCK(STEERED, 0)),
	       EVIDENCE_WORD, -5, EVIDENCE_LEAST_NS);
}

static void an_undone_setting_counts_only_with_others_like_it(void **state)
{
	const struct evidence_clock steered = CLOCK(STEERED, 0);

	(void)state;
	expect(WEIGH(3, CLOCK(UNDONE, 5), CLOCK(SET, 5), steered),
	       EVIDENCE_WORD, 5, EVIDENCE_LEAST_NS);
	assert_true(interval_contains(
		WEIGH(3, CLOCK(UNDONE, 5), CLOCK(SET, 9), steered).date,
		AT(0)));
	assert_true(interval_contains(
		WEIGH(3, CLOCK(UNDONE, 5), CLOCK(BOOTED, 5), steered).date,
		AT(0)));
}

static void one_clock_gives_only_a_guess(void **state)
{
	const struct evidence_verdict alone =
		WEIGH(3, CLOCK(SET, 8), CLOCK(LOST, 0), CLOCK(BOOTED, -90));
	const struct evidence_verdict tie =
		WEIGH(3, CLOCK(BOOTED, 8), CLOCK(LOST, 0), CLOCK(BOOTED, 0));
	const struct evidence_verdict both =
		WEIGH(3, CLOCK(BOOTED, 8), CLOCK(LOST, 0), CLOCK(BOOTED, 8));

	(void)state;
	assert_int_equal(alone.rank, EVIDENCE_NONE);
	assert_true(interval_contains(alone.date, AT(0)));
	assert_int_equal(alone.guess_ns, AT(8));
	assert_false(evidence_backs(&alone, AT(8)));
	assert_int_equal(tie.rank, EVIDENCE_NONE);
	assert_int_equal(
		WEIGH(3, CLOCK(BOOTED, 0), CLOCK(BOOTED, 8), CLOCK(BOOTED, 9))
			.rank,
		EVIDENCE_NONE);
	assert_false(evidence_backs(&tie, AT(0)));
	assert_false(evidence_backs(&tie, AT(8)));
	assert_false(evidence_backs(&both, AT(0)));
	assert_true(evidence_backs(&both, AT(8)));
}

static void no_clock_is_believed_a_year_before_the_release(void **state)
{
	(void)state;
	assert_int_equal(WEIGH(1, CLOCK(SET, -364 * 24)).rank, EVIDENCE_WORD);
	assert_int_equal(WEIGH(1, CLOCK(SET, -366 * 24)).rank, EVIDENCE_NONE);
}

static void steered_clocks_tell_the_date_but_no_fine_time(void **state)
{
	const struct evidence_verdict verdict =
		WEIGH(3, CLOCK(STEERED, 0), CLOCK(STEERED, 0), CLOCK(SET, 8));

	(void)state;
	assert_int_equal(verdict.rank, EVIDENCE_MAJORITY);
	assert_int_equal(verdict.date.low_ns, AT(0) - EVIDENCE_SAME_NS);
	assert_int_equal(verdict.date.high_ns, AT(0) + EVIDENCE_SAME_NS);
}

/* Some hosts are not heard yet, and a minority tells anything at all. */
static void nothing_contradicts_a_right_majority(void **state)
{
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (int round = 0; round < 20000; round++) {
		const uint32_t hosts = 1 + (uint32_t)prng_below(&prng, 7);
		struct evidence_clock clocks[7];
		uint32_t count = 0;

		for (uint32_t i = 0; i < hosts; i++) {
			const bool right = i <= hosts / 2;
			const int64_t ns =
				right ? NOW_NS : (int64_t)prng_next(&prng);
			const uint64_t least = right ? EVIDENCE_BOOTED : 0;
			const uint64_t worth =
				least +
				prng_below(&prng, EVIDENCE_SET + 1 - least);

			if (prng_below(&prng, 4) != 0)
				clocks[count++] = (struct evidence_clock){
					(enum evidence_worth)worth, {ns, ns}};
		}
		const struct evidence_verdict v = weigh(hosts, clocks, count);

		assert_true(interval_contains(v.date, NOW_NS));
		assert_int_equal(v.date.low_ns == INT64_MIN,
				 v.rank == EVIDENCE_NONE);
		assert_true(v.guess_ns >= v.floor_ns);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(utc_and_the_word_overrule_all_clocks),
		cmocka_unit_test(a_majority_overrules_one_clock_of_any_worth),
		cmocka_unit_test(
			booted_clocks_are_no_evidence_against_the_past),
		cmocka_unit_test(
			an_undone_setting_counts_only_with_others_like_it),
		cmocka_unit_test(clocks_that_were_kept_or_set_are),
		cmocka_unit_test(one_clock_gives_only_a_guess),
		cmocka_unit_test(
			no_clock_is_believed_a_year_before_the_release),
		cmocka_unit_test(steered_clocks_tell_the_date_but_no_fine_time),
		cmocka_unit_test(nothing_contradicts_a_right_majority),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
