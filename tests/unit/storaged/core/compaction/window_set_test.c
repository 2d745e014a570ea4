/* A set of windows, compared with a flag for each window. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "common/prng.h"
#include "storaged/core/compaction/window_set.h"

#define WINDOWS_MAX 40000u

static struct window_id id_of(uint64_t i)
{
	return (struct window_id){1 + i / 100, i % 100};
}

/* Returns the members that were not added. */
static uint32_t play(uint32_t windows)
{
	static struct window_set set;
	static bool added[WINDOWS_MAX];
	uint32_t extra = 0;
	struct prng prng;

	set.count = 0;
	memset(added, 0, sizeof(added));
	prng_seed(&prng, windows);
	for (uint32_t step = 0; step < 4000; step++) {
		const uint64_t from = prng_below(&prng, windows - 5);
		const uint64_t count = 1 + prng_below(&prng, 5);
		const struct window_span span = {id_of(from),
						 id_of(from + count)};

		memset(added + from, (int)(step % 2), count);
		if (step % 2)
			window_set_add(&set, span);
		else
			window_set_remove(&set, span);
	}
	for (uint32_t i = 0; i < windows; i++) {
		struct window_id at = id_of(i);
		const bool is_in = window_set_find(&set, &at) &&
				   !window_id_is_before(id_of(i), at);

		assert_true(is_in || !added[i]);
		extra += is_in && !added[i];
	}
	return extra;
}

static void a_small_set_is_exact(void **state)
{
	(void)state;
	assert_int_equal(play(WINDOW_SET_SPANS_MAX), 0);
}

static void a_full_set_gains_few_windows_and_loses_none(void **state)
{
	(void)state;
	assert_in_range(play(WINDOWS_MAX), 1, WINDOWS_MAX / 4);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_small_set_is_exact),
		cmocka_unit_test(a_full_set_gains_few_windows_and_loses_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
