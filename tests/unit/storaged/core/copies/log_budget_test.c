/* Writers that wait for each answer, against a budget of 1 MiB a second. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/copies/log_budget.h"

#define COMMIT_NS NS_PER_MS

struct tally {
	uint64_t logged_bytes, diverted_count;
	int64_t waited_ns;
};

static struct log_budget budget;
static int64_t now_ns;

static struct tally write_for_a_minute(uint64_t rate, bool slows,
				       uint64_t bytes, bool is_data)
{
	const int64_t end_ns = now_ns + 60 * NS_PER_SEC;
	struct tally tally = {0};

	budget = (struct log_budget){0};
	while (now_ns < end_ns) {
		log_budget_update(&budget, rate, slows, now_ns);
		const bool diverts =
			is_data && bytes > log_budget_inline_bytes(&budget);
		const int64_t delay_ns =
			log_budget_spend(&budget, diverts ? 0 : bytes);

		assert_in_range(delay_ns, 0, LOG_BUDGET_DELAY_MAX_NS);
		tally.diverted_count += diverts;
		tally.logged_bytes += diverts ? 0 : bytes;
		tally.waited_ns += delay_ns;
		now_ns += COMMIT_NS + delay_ns;
	}
	return tally;
}

static void a_light_writer_or_no_limit_changes_nothing(void **state)
{
	const struct tally light = write_for_a_minute(MIB, true, 500, true);
	const struct tally unlimited = write_for_a_minute(0, false, MIB, true);

	(void)state;
	assert_int_equal(light.diverted_count + unlimited.diverted_count, 0);
	assert_int_equal(light.waited_ns + unlimited.waited_ns, 0);
}

static void data_bypasses_the_log_and_does_not_wait(void **state)
{
	(void)state;
	for (uint64_t bytes = 2 * KIB; bytes <= 64 * KIB; bytes *= 2) {
		const struct tally tally =
			write_for_a_minute(MIB, true, bytes, true);

		assert_in_range(tally.logged_bytes, 45 * MIB, 61 * MIB);
		assert_int_equal(tally.waited_ns, 0);
	}
}

static void the_rest_waits_unless_the_witness_is_away(void **state)
{
	(void)state;
	assert_in_range(
		write_for_a_minute(MIB, true, 4 * KIB, false).logged_bytes,
		55 * MIB, 61 * MIB);
	assert_int_equal(
		write_for_a_minute(MIB, false, 4 * KIB, false).waited_ns, 0);
}

static void a_falling_rate_delays_no_writer_of_data(void **state)
{
	(void)state;
	write_for_a_minute(MIB, true, 60 * KIB, true);
	log_budget_update(&budget, MIB / 16, true, now_ns);
	assert_int_equal(log_budget_spend(&budget, 0), 0);
}

static void scarcity_is_remembered_until_the_rate_is_high(void **state)
{
	(void)state;
	write_for_a_minute(MIB, true, 500, false);
	assert_false(log_budget_is_scarce(&budget));
	write_for_a_minute(MIB, true, 256 * KIB, false);
	log_budget_update(&budget, MIB, true, now_ns += 60 * NS_PER_SEC);
	assert_true(log_budget_is_scarce(&budget));
	log_budget_update(&budget, 20 * MIB, true, now_ns);
	assert_false(log_budget_is_scarce(&budget));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_light_writer_or_no_limit_changes_nothing),
		cmocka_unit_test(data_bypasses_the_log_and_does_not_wait),
		cmocka_unit_test(the_rest_waits_unless_the_witness_is_away),
		cmocka_unit_test(a_falling_rate_delays_no_writer_of_data),
		cmocka_unit_test(scarcity_is_remembered_until_the_rate_is_high),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
