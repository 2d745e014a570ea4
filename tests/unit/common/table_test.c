/* The hash table against an array, and without memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/keyhash.h"
#include "common/prng.h"
#include "common/table.h"

#define ITEMS 5000u

struct item {
	uint64_t number;
	uint64_t age; /* 0: not in the table */
	struct table_link in_table;
};

static struct item items[ITEMS];

void *__real_malloc(size_t bytes);
void *__real_calloc(size_t count, size_t bytes);
void *__wrap_malloc(size_t bytes);
void *__wrap_calloc(size_t count, size_t bytes);

static size_t allocations;
static size_t allocations_max = SIZE_MAX;

void *__wrap_malloc(size_t bytes)
{
	return ++allocations > allocations_max ? NULL : __real_malloc(bytes);
}

/* The compiler makes this call out of malloc() and memset(). */
void *__wrap_calloc(size_t count, size_t bytes)
{
	return ++allocations > allocations_max ? NULL
					       : __real_calloc(count, bytes);
}

static int reset(void **state)
{
	(void)state;
	for (size_t i = 0; i < ITEMS; i++)
		items[i] = (struct item){.number = (uint64_t)i << 32};
	allocations = 0;
	allocations_max = SIZE_MAX;
	return 0;
}

static bool add(struct table *table, struct item *item)
{
	return table_add(table, item, &item->in_table, &item->number);
}

static void assert_oldest_first(const struct table *table, size_t count)
{
	const struct item *item;
	uint64_t age = 0;

	assert_int_equal(table_count(table), count);
	table_for_each (table, item) {
		assert_true(item->age > age);
		age = item->age;
		count--;
	}
	assert_int_equal(count, 0);
}

/* Phases fill and empty the table, so that it grows and shrinks. */
static void it_agrees_with_an_array(void **state)
{
	struct table table = {0};
	struct prng prng;
	size_t count = 0;

	(void)state;
	prng_seed(&prng, 1);
	for (uint64_t step = 1; step < 200000; step++) {
		struct item *item = &items[prng_below(&prng, ITEMS)];
		const bool filling = step / 40000 % 2 == 0;

		assert_ptr_equal(table_find(&table, item->number),
				 item->age ? item : NULL);
		if (filling && item->age) {
			table_move_last(&table, item);
		} else if (filling) {
			assert_true(add(&table, item));
			count++;
		} else if (item->age) {
			table_remove(&table, item);
			count--;
		}
		item->age = filling ? step : 0;
		if (step % 1000 == 0)
			assert_oldest_first(&table, count);
	}
	table_fini(&table);
	assert_null(table_first(&table));
}

static void a_loop_may_remove_its_item_and_buckets_are_given_back(void **state)
{
	struct table table = {0};
	struct item *item;
	size_t seen = 0;

	(void)state;
	for (size_t i = 0; i < ITEMS; i++)
		assert_true(add(&table, &items[i]));
	assert_true(table.anchor->hh.tbl->num_buckets >= ITEMS);
	table_for_each (&table, item) {
		assert_ptr_equal(item, &items[seen++]);
		table_remove(&table, item);
	}
	assert_int_equal(seen, ITEMS);
	assert_null(table_shift(&table));
	assert_true(table.anchor->hh.tbl->num_buckets <= 1024);
	table_fini(&table);
}

static void a_table_that_is_often_empty_allocates_once(void **state)
{
	struct table table = {0};

	(void)state;
	assert_true(add(&table, &items[0]));
	allocations = 0;
	for (size_t i = 1; i < ITEMS; i++) {
		assert_ptr_equal(table_shift(&table), &items[i - 1]);
		assert_true(add(&table, &items[i]));
	}
	assert_int_equal(allocations, 0);
	table_fini(&table);
}

static void without_memory_only_the_first_add_fails(void **state)
{
	struct table table = {0};

	(void)state;
	for (allocations_max = 0; !add(&table, &items[0]); allocations_max++) {
		assert_int_equal(table_count(&table), 0);
		allocations = 0;
	}
	assert_true(allocations_max > 0);
	for (size_t i = 1; i < ITEMS; i++)
		assert_true(add(&table, &items[i]));
	for (size_t i = 0; i < ITEMS; i++)
		assert_ptr_equal(table_find(&table, items[i].number),
				 &items[i]);
	table_fini(&table);
}

static void keys_with_one_hash_are_told_apart(void **state)
{
	static const char *const names[] = {"", "a", "ab", "b"};
	struct table table = {0};

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		assert_null(
			table_find_key(&table, names[i], strlen(names[i]), 0));
		assert_true(table_add_key(&table, &items[i], &items[i].in_table,
					  names[i], strlen(names[i]), 0));
	}
	for (size_t i = 0; i < 4; i++)
		assert_ptr_equal(
			table_find_key(&table, names[i], strlen(names[i]), 0),
			&items[i]);
	table_fini(&table);
}

static void the_hash_of_names_has_a_secret(void **state)
{
	const uint8_t zeros[crypto_shorthash_KEYBYTES] = {0};
	uint8_t unkeyed[crypto_shorthash_BYTES];
	const uint64_t hash = keyhash("name", 4);

	(void)state;
	crypto_shorthash(unkeyed, (const uint8_t *)"name", 4, zeros);
	assert_memory_not_equal(&hash, unkeyed, sizeof(hash));
	assert_true(hash == keyhash("name", 4));
	assert_true(hash != keyhash("namf", 4));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(it_agrees_with_an_array, reset),
		cmocka_unit_test_setup(
			a_loop_may_remove_its_item_and_buckets_are_given_back,
			reset),
		cmocka_unit_test_setup(
			a_table_that_is_often_empty_allocates_once, reset),
		cmocka_unit_test_setup(without_memory_only_the_first_add_fails,
				       reset),
		cmocka_unit_test_setup(keys_with_one_hash_are_told_apart,
				       reset),
		cmocka_unit_test(the_hash_of_names_has_a_secret),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
