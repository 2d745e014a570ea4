/* Answers in bounded memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "client/mount/cache/cachetable.h"
#include "common/treehash.h"

#define SIZE (4u * 1024 * 1024)

static int set_up(void **state)
{
	*state = cachetable_new(SIZE);
	return *state == NULL ? -1 : 0;
}

static int tear_down(void **state)
{
	cachetable_free(*state);
	return 0;
}

static struct cachetable_key key_of(uint64_t ino)
{
	return (struct cachetable_key){
		.kind = 1, .ino = ino, .hash = treehash_inode(ino)};
}

static void a_value_is_found_with_its_index(void **state)
{
	const struct cachetable_key key = key_of(7);
	uint64_t value = 70;
	uint64_t index;

	cachetable_put(*state, &key, 5, &value, sizeof(value));
	value = 0;
	assert_true(
		cachetable_get(*state, &key, &index, &value, sizeof(value)));
	assert_int_equal(value, 70);
	assert_int_equal(index, 5);
}

static void an_older_answer_does_not_replace_a_newer_one(void **state)
{
	const struct cachetable_key key = key_of(7);
	uint64_t newer = 2, older = 1, value, index;

	cachetable_put(*state, &key, 9, &newer, sizeof(newer));
	cachetable_put(*state, &key, 8, &older, sizeof(older));
	assert_true(
		cachetable_get(*state, &key, &index, &value, sizeof(value)));
	assert_int_equal(value, 2);
	assert_int_equal(index, 9);
}

/* Other values of the same hash are other values. */
static void kind_and_name_tell_values_apart(void **state)
{
	struct cachetable_key key = {
		.kind = 1, .ino = 7, .name = "one", .name_bytes = 3, .hash = 1};
	uint64_t index;
	size_t bytes;

	cachetable_put(*state, &key, 1, "first", 6);
	key.name = "two";
	assert_null(cachetable_copy(*state, &key, &index, &bytes));
	cachetable_put(*state, &key, 2, "second", 7);
	key.kind = 2;
	assert_null(cachetable_copy(*state, &key, &index, &bytes));
	key.kind = 1;
	key.name = "one";

	char *text = cachetable_copy(*state, &key, &index, &bytes);

	assert_string_equal(text, "first");
	free(text);
}

/* In one part, a third of them would not fit. */
static void names_chosen_for_one_hash_are_spread(void **state)
{
	char value[300] = "value";
	uint64_t index;
	uint32_t name;
	const struct cachetable_key key = {.kind = 1,
					   .ino = 7,
					   .name = &name,
					   .name_bytes = sizeof(name),
					   .hash = 1};

	for (name = 0; name < 1000; name++)
		cachetable_put(*state, &key, 1, value, sizeof(value));
	for (name = 0; name < 1000; name++)
		assert_true(cachetable_get(*state, &key, &index, value,
					   sizeof(value)));
}

static void memory_is_bounded_and_what_is_used_stays(void **state)
{
	const struct cachetable_key used = key_of(1);
	char value[200] = "value";
	uint64_t index;

	cachetable_put(*state, &used, 1, value, sizeof(value));
	for (uint64_t ino = 2; ino < 100000; ino++) {
		const struct cachetable_key key = key_of(ino);

		cachetable_put(*state, &key, 1, value, sizeof(value));
		assert_true(cachetable_get(*state, &used, &index, value,
					   sizeof(value)));
	}
	assert_true(cachetable_bytes(*state) <= SIZE);
	assert_true(cachetable_bytes(*state) > SIZE / 2);
}

static void a_value_that_would_displace_most_others_is_not_kept(void **state)
{
	const struct cachetable_key key = key_of(1);
	char *large = calloc(1, SIZE / 16);
	uint64_t index;
	size_t bytes;

	assert_non_null(large);
	cachetable_put(*state, &key, 1, large, SIZE / 16);
	assert_null(cachetable_copy(*state, &key, &index, &bytes));
	free(large);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_value_is_found_with_its_index),
		TEST(an_older_answer_does_not_replace_a_newer_one),
		TEST(kind_and_name_tell_values_apart),
		TEST(names_chosen_for_one_hash_are_spread),
		TEST(memory_is_bounded_and_what_is_used_stays),
		TEST(a_value_that_would_displace_most_others_is_not_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
