/* An inode has its own entry from the first counted reply to the last FORGET.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "client/mount/cache/inodes.h"

#define MANY	20000u
#define THREADS 4u

static struct inodes inodes;

static int set_up(void **state)
{
	(void)state;
	inodes_init(&inodes);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	inodes_fini(&inodes);
	return 0;
}

static void set_parent(uint64_t ino, uint64_t parent)
{
	struct inodes_entry *entry = inodes_lock(&inodes, ino);

	assert_non_null(entry);
	entry->parent = parent;
	inodes_unlock(&inodes, entry);
}

static uint64_t parent_of(uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock(&inodes, ino);

	assert_non_null(entry);
	const uint64_t parent = entry->parent;

	inodes_unlock(&inodes, entry);
	return parent;
}

/* A LOOKUP can overtake the FORGET of the kernel's earlier inode. */
static void an_entry_ends_when_every_reply_is_forgotten(void **state)
{
	(void)state;
	assert_false(inodes_has(&inodes, 7));
	for (int i = 0; i < 3; i++)
		assert_true(inodes_count(&inodes, 7, false, 0));
	set_parent(7, 5);
	inodes_forget(&inodes, 7, 2);
	assert_int_equal(parent_of(7), 5);
	inodes_forget(&inodes, 7, 1);
	assert_false(inodes_has(&inodes, 7));
	inodes_forget(&inodes, 7, 1);
	assert_true(inodes_count(&inodes, 7, false, 0));
	assert_int_equal(parent_of(7), 0);
}

static void the_root_is_never_forgotten(void **state)
{
	(void)state;
	assert_true(inodes_count(&inodes, RAFTFS_ROOT_INO, true, 0));
	inodes_forget(&inodes, RAFTFS_ROOT_INO, 2);
	assert_true(inodes_has(&inodes, RAFTFS_ROOT_INO));
	assert_int_equal(inodes_total(&inodes), 0);
}

static void files_and_directories_are_not_mistaken(void **state)
{
	(void)state;
	assert_true(inodes_count(&inodes, 7, true, 0));
	assert_true(inodes_count(&inodes, 8, false, 0));
	assert_null(inodes_lock_file(&inodes, 7));
	assert_null(inodes_lock_dir(&inodes, 8));
	struct inodes_entry *entry = inodes_lock_dir(&inodes, 7);

	assert_non_null(entry);
	entry->dir.removed = malloc(sizeof(*entry->dir.removed));
	inodes_unlock(&inodes, entry);
	inodes_forget(&inodes, 7, 1);
	assert_int_equal(inodes_total(&inodes), 1);
}

static void no_entry_takes_the_place_of_another(void **state)
{
	(void)state;
	for (uint64_t i = 1; i <= MANY; i++) {
		assert_true(inodes_count(&inodes, i << 16, false, 0));
		set_parent(i << 16, i);
	}
	assert_int_equal(inodes_total(&inodes), MANY);
	for (uint64_t i = 1; i <= MANY; i++) {
		assert_int_equal(parent_of(i << 16), i);
		inodes_forget(&inodes, i << 16, 1);
	}
	assert_int_equal(inodes_total(&inodes), 0);
}

static void *count_and_forget(void *lost)
{
	for (uint64_t ino = 2; ino < MANY; ino++)
		*(size_t *)lost += !inodes_count(&inodes, ino, false, 0);
	for (uint64_t ino = 2; ino < MANY; ino++) {
		*(size_t *)lost += !inodes_has(&inodes, ino);
		inodes_forget(&inodes, ino, 1);
	}
	return NULL;
}

static void threads_lose_no_count(void **state)
{
	pthread_t threads[THREADS];
	size_t lost[THREADS] = {0};

	(void)state;
	for (size_t i = 0; i < THREADS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL,
						count_and_forget, &lost[i]),
				 0);
	for (size_t i = 0; i < THREADS; i++) {
		pthread_join(threads[i], NULL);
		assert_int_equal(lost[i], 0);
	}
	assert_int_equal(inodes_total(&inodes), 0);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_entry_ends_when_every_reply_is_forgotten),
		TEST(the_root_is_never_forgotten),
		TEST(files_and_directories_are_not_mistaken),
		TEST(no_entry_takes_the_place_of_another),
		TEST(threads_lose_no_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
