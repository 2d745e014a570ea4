/* Another daemon's steps are told from an administrator's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/units.h"
#include "timesyncd/core/rival.h"

#define S    NS_PER_SEC
#define HOUR (3600 * S)

static void repeated_steps_are_a_rival_until_three_are_missed(void **state)
{
	(void)state;
	for (int64_t gap_ns = 33 * S; gap_ns <= 2112 * S; gap_ns *= 2) {
		struct rival rival = {0};
		int64_t raw_ns = S;

		for (int i = 0; i < 5; i++) {
			raw_ns += gap_ns;
			assert_int_equal(rival_is_active(&rival, raw_ns),
					 i > 1);
			assert_int_equal(
				rival_stepped(&rival, raw_ns, -S / 2, -S / 2),
				i == 1);
		}
		assert_true(rival_is_active(&rival, raw_ns + 3 * gap_ns - 1));
		assert_false(
			rival_is_active(&rival, raw_ns + 3 * gap_ns + 180 * S));
	}
}

static void a_mistake_and_its_repair_are_no_rival(void **state)
{
	struct rival rival = {0};

	(void)state;
	assert_false(rival_stepped(&rival, S, 5 * HOUR, 5 * HOUR));
	assert_false(rival_stepped(&rival, 9 * S, -5 * HOUR - S, -S));
	assert_false(rival_stepped(&rival, 10 * S, S, 0));
	assert_false(rival_is_active(&rival, 10 * S));
	assert_false(rival_stepped(&rival, HOUR, 20 * S, 20 * S));
}

static void a_quick_sign_does_not_shorten_the_memory(void **state)
{
	struct rival rival = {0};

	(void)state;
	assert_true(rival_steered(&rival, S));
	assert_true(rival_steered(&rival, 1025 * S));
	assert_false(rival_steered(&rival, 1026 * S));
	assert_true(rival_is_active(&rival, 2049 * S));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			repeated_steps_are_a_rival_until_three_are_missed),
		cmocka_unit_test(a_mistake_and_its_repair_are_no_rival),
		cmocka_unit_test(a_quick_sign_does_not_shorten_the_memory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
