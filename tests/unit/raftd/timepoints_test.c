/* raftd keeps the points that its log needs, in whatever order they come. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "raftd/timepoints.h"

/* The image of a point is one letter, which is also its index. */
static void add(struct timepoints *points, const char *letters)
{
	for (const char *at = letters; *at; at++)
		timepoints_add(points, 1, (uint64_t)*at,
			       (struct bytes){(const uint8_t *)at, 1});
}

static void expect(struct timepoints *points, char first, const char *letters)
{
	struct bytes chosen[TIMEPOINTS_CHOSEN];
	const size_t count = timepoints_choose(points, (uint64_t)first, chosen);

	assert_int_equal(count, strlen(letters));
	for (size_t i = 0; i < count; i++)
		assert_int_equal(chosen[i].data[0], letters[i]);
}

static void a_page_gets_those_around_the_start_and_the_newest(void **state)
{
	struct timepoints points = {.first = NULL};

	(void)state;
	expect(&points, 'a', "");
	add(&points, "kk");
	expect(&points, 'a', "k");
	add(&points, "cpxgp");
	expect(&points, 'a', "cgx");
	expect(&points, 'g', "cgx");
	expect(&points, 'h', "gkx");
	expect(&points, 'q', "px");
	expect(&points, 'z', "x");
	timepoints_fini(&points);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_page_gets_those_around_the_start_and_the_newest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
