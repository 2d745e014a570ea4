/* One more or one less lock changes one record of the shared state, however
 * many holders the file has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/lock/saved_locks.h"
#include "common/prng.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static const struct saved_owner owner = {.handle = 9, .uid = 1000};
static struct lockfile file;
static struct saved_locks saved;

static const struct saved_owner *owner_of(void *ctx, const struct lock *lock)
{
	(void)ctx;
	(void)lock;
	return &owner;
}

static int set_up(void **state)
{
	(void)state;
	if (mountstate_create() != RFS_ERR_OK)
		return -1;
	lockfile_init(&file, 5);
	saved_locks_write(&saved, &file, owner_of, NULL);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	saved_locks_drop(&saved);
	lockfile_fini(&file);
	mountstate_detach();
	return 0;
}

/* Returns true if no other lock had to be written again. */
static bool change(const struct lock *lock, bool takes)
{
	assert_int_equal(takes ? locktable_take(&file.table, lock)
			       : locktable_release(&file.table, lock),
			 RFS_ERR_OK);
	if (saved_locks_write_one(&saved, &file, lock, &owner))
		return true;
	saved_locks_write(&saved, &file, owner_of, NULL);
	return false;
}

/* Compares the table with the records that the next process would take. */
static void check_records(void)
{
	const struct mountstate_lock *record;
	size_t count = 0;

	mountstate_for_each (MOUNTSTATE_LOCK, record) {
		const struct lock range = {.owner = record->owner,
					   .first = record->first,
					   .last = record->last};
		const struct lock *held =
			locktable_find_own(&file.table, &range, false);

		assert_int_equal(record->generation, saved.file->generation);
		assert_non_null(held);
		assert_true(held->first == record->first &&
			    held->last == record->last &&
			    held->exclusive == record->is_exclusive);
		assert_int_equal(saved_locks_owner_of(record).uid, owner.uid);
		count++;
	}
	assert_int_equal(count, file.table.count);
}

static void each_holder_costs_one_record(void **state)
{
	const uint64_t generation = saved.file->generation;
	struct lock lock = {.last = LOCKTABLE_END};

	(void)state;
	for (lock.owner = 1; lock.owner < LOCKTABLE_LOCKS_MAX; lock.owner++)
		assert_true(change(&lock, true));
	check_records();
	for (lock.owner = 1; lock.owner < LOCKTABLE_LOCKS_MAX; lock.owner++)
		assert_true(change(&lock, false));
	check_records();
	assert_int_equal(saved.file->generation, generation);
}

static void the_records_follow_merges_and_splits(void **state)
{
	unsigned int rewrites = 0;
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (unsigned int i = 0; i < 5000; i++) {
		struct lock lock = {.owner = prng_below(&prng, 3)};

		lock.first = 100 * lock.owner + prng_below(&prng, 30);
		lock.last = lock.first + prng_below(&prng, 4);
		lock.exclusive = prng_below(&prng, 2) == 0;
		rewrites += !change(&lock, prng_below(&prng, 2) == 0);
		check_records();
	}
	assert_in_range(rewrites, 1, 4900);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_holder_costs_one_record),
		TEST(the_records_follow_merges_and_splits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
