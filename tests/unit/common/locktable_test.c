/* Locks of one file, beside a model that knows only bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "common/locktable.h"
#include "common/prng.h"

static struct lock range(uint64_t owner, bool exclusive, uint64_t first,
			 uint64_t last)
{
	return (struct lock){.session = 1,
			     .owner = owner,
			     .first = first,
			     .last = last,
			     .exclusive = exclusive};
}

static int set_up(void **state)
{
	static struct locktable table;

	locktable_init(&table);
	*state = &table;
	return 0;
}

static int tear_down(void **state)
{
	locktable_fini(*state);
	return 0;
}

static void take(struct locktable *table, struct lock lock)
{
	assert_int_equal(locktable_take(table, &lock), RFS_ERR_OK);
}

static void release(struct locktable *table, struct lock lock)
{
	assert_int_equal(locktable_release(table, &lock), RFS_ERR_OK);
	locktable_settle(table);
}

static bool has_to_wait(struct locktable *table, struct lock lock,
			uint64_t ticket)
{
	bool waits;

	lock.ticket = ticket;
	assert_int_equal(locktable_wait(table, &lock, &waits), RFS_ERR_OK);
	return waits;
}

#define OWNERS 3
#define BYTES  12

/* Who has each byte, and how: 0, 1 (shared) or 2. */
struct model {
	int held[OWNERS][BYTES];
};

static bool model_allows(const struct model *model, const struct lock *lock)
{
	for (uint64_t owner = 0; owner < OWNERS; owner++)
		for (uint64_t i = lock->first; i <= lock->last; i++)
			if (owner != lock->owner &&
			    (model->held[owner][i] == 2 ||
			     (model->held[owner][i] == 1 && lock->exclusive)))
				return false;
	return true;
}

static void compare(const struct locktable *table, const struct model *model)
{
	struct model found = {0};

	for (size_t i = 0; i < table->count; i++) {
		const struct lock *lock = &table->locks[i];

		for (uint64_t at = lock->first; at <= lock->last; at++) {
			assert_int_equal(found.held[lock->owner][at], 0);
			found.held[lock->owner][at] = 1 + lock->exclusive;
		}
	}
	assert_memory_equal(&found, model, sizeof(found));
}

static void random_locks_are_those_of_the_model(void **state)
{
	struct locktable *table = *state;
	struct model model = {0};
	struct prng prng;

	prng_seed(&prng, 12);
	for (int step = 0; step < 20000; step++) {
		uint64_t first = prng_below(&prng, BYTES);
		struct lock lock =
			range(prng_below(&prng, OWNERS), prng_below(&prng, 2),
			      first, first + prng_below(&prng, BYTES - first));
		int mode = 1 + lock.exclusive;

		if (prng_below(&prng, 3) == 0) {
			release(table, lock);
			mode = 0;
		} else if (!model_allows(&model, &lock)) {
			assert_int_equal(locktable_take(table, &lock),
					 RFS_ERR_LOCKED);
			assert_non_null(locktable_conflict(table, &lock));
			continue;
		} else {
			take(table, lock);
		}
		for (uint64_t i = lock.first; i <= lock.last; i++)
			model.held[lock.owner][i] = mode;
		compare(table, &model);
	}
}

static void locks_side_by_side_become_one(void **state)
{
	struct locktable *table = *state;

	take(table, range(1, true, 0, 9));
	take(table, range(1, true, 20, LOCKTABLE_END));
	take(table, range(1, true, 10, 19));
	assert_int_equal(table->count, 1);
	assert_true(table->locks[0].last == LOCKTABLE_END);
}

static void a_file_lock_and_a_range_do_not_meet(void **state)
{
	struct locktable *table = *state;
	struct lock whole = range(1, true, 0, LOCKTABLE_END);

	whole.kind = LOCK_FILE;
	take(table, whole);
	take(table, range(2, true, 0, 9));
}

static void a_request_waits_only_for_granted_locks(void **state)
{
	struct locktable *table = *state;

	take(table, range(1, true, 0, 9));
	assert_true(has_to_wait(table, range(2, true, 0, 9), 5));
	assert_true(has_to_wait(table, range(3, false, 0, 9), 6));
	take(table, range(1, false, 0, 9));
	assert_int_equal(locktable_settle(table), 1);
	assert_false(locktable_is_waiting(table, 6));
	assert_false(has_to_wait(table, range(4, false, 0, 9), 7));
	assert_true(locktable_is_waiting(table, 5));
}

static void a_full_table_can_be_emptied(void **state)
{
	struct locktable *table = *state;
	const struct lock middle = range(1, true, 5, 5);

	take(table, range(1, true, 0, 9));
	for (uint64_t at = 20; table->count < LOCKTABLE_LOCKS_MAX - 1; at += 2)
		take(table, range(1, true, at, at));
	release(table, range(1, true, 1, 1));
	assert_int_equal(locktable_release(table, &middle), RFS_ERR_NO_LOCKS);
	release(table, range(1, true, 0, LOCKTABLE_END));
	assert_int_equal(table->count, 0);
}

static void by_old_rules_a_reader_waits_behind_a_writer(void **state)
{
	struct locktable *table = *state;

	table->old_rules = true;
	take(table, range(1, false, 0, 9));
	assert_true(has_to_wait(table, range(2, true, 0, 9), 5));
	assert_true(has_to_wait(table, range(3, false, 0, 9), 6));
	release(table, range(1, false, 0, 9));
	assert_false(locktable_is_waiting(table, 5));
	assert_true(locktable_is_waiting(table, 6));
	release(table, range(2, true, 0, 9));
	assert_false(locktable_is_waiting(table, 6));
}

static void nobody_waits_for_a_request_that_he_holds_up(void **state)
{
	struct locktable *table = *state;

	table->old_rules = true;
	take(table, range(1, false, 0, 9));
	assert_true(has_to_wait(table, range(2, true, 0, 19), 5));
	assert_false(has_to_wait(table, range(1, true, 10, 19), 6));
}

static void a_request_that_gives_up_lets_the_next_one_in(void **state)
{
	struct locktable *table = *state;

	table->old_rules = true;
	take(table, range(1, false, 0, 9));
	assert_true(has_to_wait(table, range(2, true, 0, 9), 5));
	assert_true(has_to_wait(table, range(3, false, 0, 9), 6));
	assert_true(locktable_cancel(table, 5));
	assert_int_equal(locktable_settle(table), 1);
	assert_false(locktable_cancel(table, 6));
}

static void a_session_that_ends_leaves_nothing(void **state)
{
	struct locktable *table = *state;
	struct lock other = range(1, true, 0, 9);

	take(table, range(1, true, 0, 9));
	other.session = 2;
	assert_true(has_to_wait(table, other, 5));
	locktable_drop_session(table, 1);
	assert_false(locktable_has_session(table, 1));
	assert_int_equal(locktable_settle(table), 1);
}

static void the_table_has_an_end(void **state)
{
	struct locktable *table = *state;
	struct lock lock;
	uint64_t i = 0;

	do
		lock = range(1, true, 2 * i, 2 * i);
	while (i++ < LOCKTABLE_LOCKS_MAX &&
	       locktable_take(table, &lock) == RFS_ERR_OK);
	assert_int_equal(locktable_take(table, &lock), RFS_ERR_NO_LOCKS);
	assert_true(table->count >= LOCKTABLE_LOCKS_MAX - 2);
}

/* Two files, as the callback sees them. */
static const struct lock *waits_in_either(void *ctx, uint64_t session,
					  uint64_t owner,
					  const struct locktable **table)
{
	struct locktable **files = ctx;

	for (int i = 0; i < 2; i++)
		for (size_t j = 0; j < files[i]->count; j++) {
			const struct lock *lock = &files[i]->locks[j];

			*table = files[i];
			if (lock->ticket != 0 && lock->session == session &&
			    lock->owner == owner)
				return lock;
		}
	return NULL;
}

static void a_circle_over_two_files_is_found(void **state)
{
	struct locktable *one = *state;
	struct locktable two;
	struct locktable *files[] = {one, &two};
	const struct lock second = range(2, true, 0, 0);

	locktable_init(&two);
	take(one, range(1, true, 0, 0));
	take(&two, range(2, true, 0, 0));
	assert_false(
		locktable_is_deadlock(one, &second, waits_in_either, files));
	assert_true(has_to_wait(&two, range(1, true, 0, 0), 1));
	assert_true(
		locktable_is_deadlock(one, &second, waits_in_either, files));
	locktable_fini(&two);
}

static void an_image_is_read_back(void **state)
{
	struct locktable *table = *state;
	uint8_t image[2 * LOCKTABLE_LOCK_BYTES];
	struct locktable copy;
	struct writer w;
	struct reader r;

	take(table, range(7, false, 3, 9));
	assert_true(has_to_wait(table, range(8, true, 0, LOCKTABLE_END), 99));
	writer_init(&w, image, sizeof(image));
	locktable_write(&w, table);
	assert_false(w.bad);
	reader_init(&r, image, sizeof(image));
	assert_int_equal(locktable_read(&r, &copy), RFS_ERR_OK);
	assert_int_equal(copy.count, 2);
	assert_true(locktable_is_waiting(&copy, 99));
	assert_non_null(locktable_conflict(&copy, &copy.locks[1]));
	locktable_fini(&copy);
	reader_init(&r, image, sizeof(image) - 1);
	assert_int_equal(locktable_read(&r, &copy), RFS_ERR_CORRUPT);
	locktable_fini(&copy);
}

int main(void)
{
#define WITH_TABLE(test)                                                       \
	cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		WITH_TABLE(random_locks_are_those_of_the_model),
		WITH_TABLE(locks_side_by_side_become_one),
		WITH_TABLE(a_file_lock_and_a_range_do_not_meet),
		WITH_TABLE(a_request_waits_only_for_granted_locks),
		WITH_TABLE(a_full_table_can_be_emptied),
		WITH_TABLE(by_old_rules_a_reader_waits_behind_a_writer),
		WITH_TABLE(nobody_waits_for_a_request_that_he_holds_up),
		WITH_TABLE(a_request_that_gives_up_lets_the_next_one_in),
		WITH_TABLE(a_session_that_ends_leaves_nothing),
		WITH_TABLE(the_table_has_an_end),
		WITH_TABLE(a_circle_over_two_files_is_found),
		WITH_TABLE(an_image_is_read_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
