/* Rules K18 and K19: how much a remote mount fetches before programs ask. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/core/appetite.h"
#include "common/units.h"

#define FAR_NS	(20 * NS_PER_MS)
#define NEAR_NS (200 * NS_PER_US)
#define NOW_NS	(100 * NS_PER_SEC)

static uint32_t misses_until_listed(struct appetite_dir *dir, size_t names,
				    int64_t trip_ns)
{
	static uint64_t name;
	uint32_t count = 1;

	while (!appetite_lists(dir, ++name, names, trip_ns, NOW_NS))
		count++;
	return count;
}

static void a_page_is_listed_when_the_misses_have_cost_as_much(void **state)
{
	struct appetite_dir dir = {0};

	(void)state;
	assert_int_equal(misses_until_listed(&dir, 1024, FAR_NS), 2);
	assert_int_equal(misses_until_listed(&dir, 20, NEAR_NS), 2);
	assert_int_equal(misses_until_listed(&dir, 1024, NEAR_NS), 51);
}

static void one_name_or_rare_misses_list_nothing(void **state)
{
	struct appetite_dir one = {0}, rare = {0};

	(void)state;
	for (int64_t i = 1; i < 10; i++) {
		assert_false(appetite_lists(&one, 7, 10, FAR_NS, NOW_NS));
		assert_false(appetite_lists(&rare, (uint64_t)i, 10, FAR_NS,
					    i * NOW_NS));
	}
}

static void listings_that_do_not_help_become_rare(void **state)
{
	struct appetite_dir dir = {0};

	(void)state;
	for (uint32_t pass = 0; pass < 5; pass++) {
		for (uint64_t cookie = 3; cookie-- > 0;) {
			assert_int_equal(
				misses_until_listed(&dir, 1024, FAR_NS),
				2u << pass);
			appetite_listed(&dir, cookie, NOW_NS);
		}
	}
}

struct totals {
	size_t misses, fetched;
};

/* A program reads 10,000 files. The guesses are all right, or all wrong. */
static struct totals read_files(bool guesses_right, int64_t trip_ns)
{
	struct appetite appetite = {0};
	struct totals totals = {0, 0};
	size_t ready = 0;

	for (uint64_t ino = 1; ino <= 10000; ino++) {
		appetite_note(&appetite, ino, ready > 0, trip_ns, NOW_NS);
		if (ready > 0) {
			ready--;
			continue;
		}
		const size_t count = appetite_round(&appetite);

		assert_true(count <= APPETITE_ROUND_MAX);
		appetite_spend(&appetite, count, count);
		ready = guesses_right && count > 0 ? count - 1 : 0;
		totals.misses++;
		totals.fetched += count;
	}
	return totals;
}

static void right_guesses_fill_the_rounds(void **state)
{
	(void)state;
	assert_in_range(read_files(true, NEAR_NS).misses, 1, 110);
}

static void wrong_guesses_cost_a_small_multiple(void **state)
{
	(void)state;
	assert_in_range(read_files(false, NEAR_NS).fetched, 1, 10100);
	assert_in_range(read_files(false, FAR_NS).fetched, 1, 40100);
}

static void a_few_files_at_a_time_begin_no_round(void **state)
{
	struct appetite appetite = {0};

	(void)state;
	for (int64_t i = 0; i < 100; i++) {
		appetite_note(&appetite, 1 + (uint64_t)i / 2, false, FAR_NS,
			      i / 4 * NOW_NS);
		assert_int_equal(appetite_round(&appetite), 0);
	}
}

static size_t round_bytes_at(int64_t bytes_per_s, size_t cache_bytes)
{
	struct appetite_link link = {0};

	for (int i = 0; i < 10; i++) {
		const size_t bytes = appetite_link_bytes(&link, cache_bytes);

		appetite_link_measure(&link, bytes,
				      FAR_NS + (int64_t)bytes * NS_PER_SEC /
						       bytes_per_s,
				      FAR_NS);
	}
	return appetite_link_bytes(&link, cache_bytes);
}

static void a_round_fits_the_link_and_the_cache(void **state)
{
	(void)state;
	assert_in_range(round_bytes_at(125000, SIZE_MAX), 10000, 20000);
	assert_in_range(round_bytes_at(12500000, SIZE_MAX), 1000000, 1700000);
	assert_int_equal(round_bytes_at(1250000000, 1 << 20), 1 << 16);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_page_is_listed_when_the_misses_have_cost_as_much),
		cmocka_unit_test(one_name_or_rare_misses_list_nothing),
		cmocka_unit_test(listings_that_do_not_help_become_rare),
		cmocka_unit_test(right_guesses_fill_the_rounds),
		cmocka_unit_test(wrong_guesses_cost_a_small_multiple),
		cmocka_unit_test(a_few_files_at_a_time_begin_no_round),
		cmocka_unit_test(a_round_fits_the_link_and_the_cache),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
