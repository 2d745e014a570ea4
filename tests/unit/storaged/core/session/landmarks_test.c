/* Which clients a node takes for those of another cluster or history. */
#include "storaged/core/session/landmarks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define OWN	7u
#define APPLIED 300u

static struct landmarks landmarks;

/* The node has started at entry 100 of term 2. Term 3 has begun at 101, after a
 * long pause, and term 4 at 200. */
static struct log_point entry(uint64_t index)
{
	if (index <= 100)
		return (struct log_point){index, 2, (int64_t)index};
	return (struct log_point){index, index < 200 ? 3 : 4,
				  5000 + (int64_t)index};
}

static int set_up(void **state)
{
	(void)state;
	memset(&landmarks, 0, sizeof(landmarks));
	landmarks.lineage = OWN;
	for (uint64_t index = 100; index <= APPLIED; index++)
		landmarks_reach(&landmarks, entry(index));
	return 0;
}

static enum landmarks_verdict judge(struct landmarks_claim claim,
				    bool is_current)
{
	return landmarks_judge(&landmarks, &claim, APPLIED, is_current);
}

static enum landmarks_verdict judge_seen(struct log_point seen, bool is_current)
{
	return judge((struct landmarks_claim){.lineage = OWN, .seen = seen},
		     is_current);
}

static void each_entry_of_this_history_passes_without_a_barrier(void **state)
{
	(void)state;
	assert_int_equal(judge((struct landmarks_claim){0}, false),
			 LANDMARKS_OWN);
	for (uint64_t index = 1; index <= APPLIED; index++)
		assert_int_equal(judge_seen(entry(index), false),
				 LANDMARKS_OWN);
}

static void another_lineage_is_refused_at_once(void **state)
{
	(void)state;
	assert_int_equal(judge((struct landmarks_claim){.lineage = OWN + 1,
							.seen = entry(5)},
			       false),
			 LANDMARKS_OTHER_CLUSTER);
}

static void a_node_without_a_lineage_neither_serves_nor_refuses(void **state)
{
	(void)state;
	landmarks.lineage = 0;
	assert_int_equal(judge_seen(entry(5), true), LANDMARKS_UNSURE);
}

static void a_later_entry_counts_only_after_the_barrier(void **state)
{
	(void)state;
	assert_int_equal(judge_seen(entry(APPLIED + 1), false),
			 LANDMARKS_UNSURE);
	assert_int_equal(judge_seen(entry(APPLIED + 1), true),
			 LANDMARKS_OTHER_HISTORY);
}

static void a_lost_entry_is_found_when_the_log_has_outgrown_it(void **state)
{
	const struct log_point lost[] = {
		{101, 2, 101},	/* the first after the image */
		{150, 3, 150},	/* its term was used again */
		{150, 2, 5150}, /* the clock was put back too */
		{250, 3, 5250},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(lost) / sizeof(lost[0]); i++) {
		assert_int_equal(judge_seen(lost[i], false), LANDMARKS_UNSURE);
		assert_int_equal(judge_seen(lost[i], true),
				 LANDMARKS_OTHER_HISTORY);
	}
}

static void many_terms_refuse_nobody(void **state)
{
	const struct landmarks_claim claim = {.lineage = OWN, .seen = entry(7)};
	struct log_point point = entry(APPLIED);

	(void)state;
	for (unsigned int i = 0; i < 2 * LANDMARKS_MAX; i++) {
		point = (struct log_point){point.index + 1, point.term + 1,
					   point.stamp_ns + 1};
		landmarks_reach(&landmarks, point);
	}
	assert_int_equal(
		landmarks_judge(&landmarks, &claim, point.index, false),
		LANDMARKS_OWN);
}

#define TEST(name) cmocka_unit_test_setup(name, set_up)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_entry_of_this_history_passes_without_a_barrier),
		TEST(another_lineage_is_refused_at_once),
		TEST(a_node_without_a_lineage_neither_serves_nor_refuses),
		TEST(a_later_entry_counts_only_after_the_barrier),
		TEST(a_lost_entry_is_found_when_the_log_has_outgrown_it),
		TEST(many_terms_refuse_nobody),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
