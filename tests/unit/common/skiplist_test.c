/* The skip list against an array of flags. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/prng.h"
#include "common/skiplist.h"

#define KEYS 4096u

static size_t comparisons;
static size_t released;

static bool is_below(const void *item, const void *key)
{
	comparisons++;
	return *(const uint64_t *)item < *(const uint64_t *)key;
}

static void release(void *item)
{
	(void)item;
	released++;
}

static void insert(const struct skiplist_path *path, uint64_t key,
		   struct prng *prng)
{
	uint64_t *item = skiplist_insert(path, sizeof(key), prng_next(prng));

	assert_non_null(item);
	*item = key;
}

static void it_agrees_with_an_array(void **state)
{
	void *list = skiplist_new(0);
	bool has[KEYS + 1] = {[KEYS] = true};
	struct skiplist_path path;
	struct prng prng;
	size_t count = 0;

	(void)state;
	prng_seed(&prng, 1);
	for (int step = 0; step < 30000; step++) {
		const uint64_t key = prng_below(&prng, KEYS);
		const uint64_t *at =
			skiplist_search(list, &key, is_below, &path);
		uint64_t expected = key;

		while (!has[expected])
			expected++;
		assert_int_equal(at != NULL ? *at : KEYS, expected);
		if (has[key])
			skiplist_remove(&path);
		else
			insert(&path, key, &prng);
		count = has[key] ? count - 1 : count + 1;
		has[key] = !has[key];
	}
	released = 0;
	skiplist_clear(list, release);
	assert_int_equal(released, count);
	assert_null(skiplist_next(list));
	skiplist_free(list, release);
}

static void one_walk_can_remove_items_and_searches_stay_short(void **state)
{
	void *list = skiplist_new(0);
	struct skiplist_path path;
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	skiplist_rewind(list, &path);
	for (uint64_t key = KEYS; key-- > 0;)
		insert(&path, key, &prng);
	for (uint64_t key = 0; key < KEYS; key += 2) {
		skiplist_remove(&path);
		skiplist_pass(&path);
	}
	comparisons = 0;
	for (uint64_t key = 0; key < KEYS; key++) {
		const uint64_t *at =
			skiplist_search(list, &key, is_below, &path);

		assert_int_equal(*at, key | 1);
	}
	assert_in_range(comparisons / KEYS, 1, 40);
	skiplist_free(list, release);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_agrees_with_an_array),
		cmocka_unit_test(
			one_walk_can_remove_items_and_searches_stay_short),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
