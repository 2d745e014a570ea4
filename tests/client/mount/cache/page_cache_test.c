/* Old pages are dropped by the kernel or by the mount, and current ones stay.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <semaphore.h>

#include "client/mount/cache/page_cache.h"

#define INO 7u

static struct inodes inodes;
static struct page_cache pages;
static sem_t may_drop;
static sem_t finished;
static _Atomic unsigned int drops;

static void drop(void *ctx, uint64_t ino)
{
	(void)ctx;
	sem_wait(&may_drop);
	drops += ino == INO;
}

static void done(void *ctx)
{
	sem_post(ctx);
}

static enum page_cache_state tell(uint64_t version, int64_t mtime_ns,
				  uint64_t size, bool compared)
{
	const struct raftfs_attr attr = {.ino = INO,
					 .mode = S_IFREG,
					 .version = version,
					 .mtime_ns = mtime_ns,
					 .size = size};

	return page_cache_tell(&pages, &attr, compared);
}

static enum page_cache_state getattr(uint64_t version, int64_t mtime_ns)
{
	return tell(version, mtime_ns, 8, true);
}

static enum page_cache_state setattr(uint64_t version, int64_t mtime_ns)
{
	return tell(version, mtime_ns, 8, false);
}

/* Returns how many drops it took. */
static unsigned int refresh(uint64_t version)
{
	const unsigned int before = drops;

	sem_post(&may_drop);
	page_cache_refresh(&pages, INO, version, done, &finished);
	sem_wait(&finished);
	(void)sem_trywait(&may_drop);
	return drops - before;
}

/* The kernel has version 10, with time 1000. */
static int set_up(void **state)
{
	(void)state;
	drops = 0;
	sem_init(&may_drop, 0, 0);
	sem_init(&finished, 0, 0);
	inodes_init(&inodes);
	page_cache_init(&pages, &inodes, drop, NULL);
	assert_true(inodes_count(&inodes, INO, false, 0));
	assert_int_equal(getattr(10, 1000), PAGE_CACHE_RIGHT);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	page_cache_stop(&pages);
	inodes_fini(&inodes);
	return 0;
}

static void a_new_time_is_left_to_the_kernel(void **state)
{
	(void)state;
	assert_int_equal(getattr(11, 1001), PAGE_CACHE_RIGHT);
	assert_int_equal(getattr(11, 1001), PAGE_CACHE_RIGHT);
}

static void a_time_from_setattr_leaves_old_pages(void **state)
{
	(void)state;
	assert_int_equal(setattr(12, 1001), PAGE_CACHE_OLD);
	assert_int_equal(getattr(12, 1001), PAGE_CACHE_OLD);
	assert_int_equal(refresh(12), 1);
	assert_int_equal(getattr(12, 1001), PAGE_CACHE_RIGHT);
}

static void a_time_that_was_set_back_leaves_old_pages(void **state)
{
	(void)state;
	assert_int_equal(getattr(12, 1000), PAGE_CACHE_OLD);
	assert_int_equal(getattr(12, 1000), PAGE_CACHE_OLD);
	assert_int_equal(getattr(13, 1001), PAGE_CACHE_RIGHT);
}

static void a_reply_with_a_new_size_waits_for_no_drop(void **state)
{
	(void)state;
	assert_int_equal(tell(12, 1000, 9, true), PAGE_CACHE_RESIZED);
	assert_int_equal(tell(12, 1000, 9, true), PAGE_CACHE_OLD);
}

static void an_overtaken_reply_proves_nothing(void **state)
{
	(void)state;
	assert_int_equal(setattr(12, 1001), PAGE_CACHE_OLD);
	(void)getattr(10, 1000);
	assert_int_equal(getattr(12, 1001), PAGE_CACHE_OLD);
}

static void a_held_file_keeps_its_pages_until_the_hold_ends(void **state)
{
	(void)state;
	assert_int_equal(setattr(0, 1001), PAGE_CACHE_RIGHT);
	assert_true(page_cache_open(&pages, INO, 0, 1));
	assert_int_equal(refresh(0), 0);
	assert_int_equal(getattr(12, 1001), PAGE_CACHE_OLD);
}

static void pages_are_kept_while_the_version_stays(void **state)
{
	(void)state;
	assert_false(page_cache_open(&pages, INO, 10, 1));
	page_cache_use(&pages, INO, 1);
	assert_true(page_cache_open(&pages, INO, 10, 2));
	assert_int_equal(refresh(10), 0);
	assert_false(page_cache_open(&pages, INO, 11, 3));
}

/* The kernel may not have heard of the open that drops older pages. */
static void only_the_opener_proves_that_older_pages_are_gone(void **state)
{
	(void)state;
	assert_false(page_cache_open(&pages, INO, 10, 2));
	page_cache_use(&pages, INO, 1);
	assert_false(page_cache_open(&pages, INO, 10, 3));
}

static void an_unknown_version_always_drops(void **state)
{
	(void)state;
	assert_int_equal(refresh(PAGE_CACHE_VERSION_UNKNOWN), 1);
	assert_int_equal(refresh(PAGE_CACHE_VERSION_UNKNOWN), 1);
	assert_int_equal(refresh(10), 1);
}

static void callers_go_on_and_share_one_drop(void **state)
{
	(void)state;
	page_cache_refresh(&pages, INO, 11, done, &finished);
	page_cache_refresh(&pages, INO, 11, done, &finished);
	assert_int_equal(sem_trywait(&finished), -1);
	sem_post(&may_drop);
	sem_post(&may_drop);
	sem_wait(&finished);
	sem_wait(&finished);
	assert_int_equal(drops, 1);
}

static void without_the_thread_the_caller_drops(void **state)
{
	(void)state;
	page_cache_stop(&pages);
	assert_int_equal(refresh(11), 1);
}

static void an_unasked_drop_waits_for_the_second_look(void **state)
{
	(void)state;
	assert_false(page_cache_may_drop(&pages, INO, 11, 10));
	assert_true(page_cache_may_drop(&pages, INO, 12, 10));
	assert_false(page_cache_may_drop(&pages, INO, 13, 12));
}

static void an_unasked_drop_waits_while_the_kernel_follows(void **state)
{
	(void)state;
	for (uint64_t version = 11; version <= 14; version++) {
		assert_false(page_cache_may_drop(&pages, INO, version, 10));
		assert_int_equal(getattr(version, (int64_t)version),
				 PAGE_CACHE_RIGHT);
	}
	assert_true(page_cache_may_drop(&pages, INO, 14, 10));
	assert_false(page_cache_may_drop(&pages, INO, 15, 14));
	assert_int_equal(setattr(15, 15), PAGE_CACHE_OLD);
	assert_true(page_cache_may_drop(&pages, INO, 16, 14));
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_new_time_is_left_to_the_kernel),
		TEST(a_time_from_setattr_leaves_old_pages),
		TEST(a_time_that_was_set_back_leaves_old_pages),
		TEST(a_reply_with_a_new_size_waits_for_no_drop),
		TEST(an_overtaken_reply_proves_nothing),
		TEST(a_held_file_keeps_its_pages_until_the_hold_ends),
		TEST(pages_are_kept_while_the_version_stays),
		TEST(only_the_opener_proves_that_older_pages_are_gone),
		TEST(an_unknown_version_always_drops),
		TEST(callers_go_on_and_share_one_drop),
		TEST(an_unasked_drop_waits_for_the_second_look),
		TEST(an_unasked_drop_waits_while_the_kernel_follows),
		TEST(without_the_thread_the_caller_drops),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
