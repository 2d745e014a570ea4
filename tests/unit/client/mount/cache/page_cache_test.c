/* Old pages are dropped by the kernel or by the mount, and current ones stay.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <semaphore.h>
#include <time.h>
#include <unistd.h>

#include "client/mount/cache/page_cache.h"

#define INO  7u
#define PAGE ((uint64_t)getpagesize())

static struct inodes inodes;
static struct page_cache pages;
static sem_t may_drop;
static sem_t finished;
static _Atomic unsigned int drops;
static _Atomic uint64_t raised_size;
static _Atomic unsigned int drops_before_raise;
static struct page_cache_range last_range;
static sem_t dropped;

static void expect_post(sem_t *sem)
{
	const struct timespec end = {.tv_sec = time(NULL) + 30};

	assert_int_equal(sem_timedwait(sem, &end), 0);
}

static void drop(void *ctx, uint64_t ino, struct page_cache_range range)
{
	(void)ctx;
	sem_wait(&may_drop);
	last_range = range;
	drops += ino == INO;
	sem_post(&dropped);
}

static void raise_size(void *ctx, uint64_t ino, uint64_t size)
{
	(void)ctx;
	(void)ino;
	drops_before_raise = drops;
	raised_size = size;
}

static struct page_cache_goal goal(uint64_t version, uint64_t size)
{
	return (struct page_cache_goal){INO, version, size};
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

	return page_cache_tell(&pages, 0, &attr,
			       compared ? PAGE_CACHE_BY_NAME
					: PAGE_CACHE_SETATTR);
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
	page_cache_refresh(&pages, goal(version, 8), done, &finished);
	expect_post(&finished);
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
	raised_size = 0;
	sem_init(&dropped, 0, 0);
	page_cache_init(&pages, &inodes,
			&(struct page_cache_kernel){drop, raise_size, NULL});
	pages.wait_ns = 60 * NS_PER_SEC;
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

static void a_reply_with_a_smaller_size_waits_for_no_drop(void **state)
{
	(void)state;
	pages.run_ns = 0;
	assert_int_equal(tell(12, 1000, 7, true), PAGE_CACHE_RESIZED);
	assert_int_equal(tell(12, 1000, 7, true), PAGE_CACHE_OLD);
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
	page_cache_read(&pages, INO, 1, PAGE);
	assert_true(page_cache_open(&pages, INO, 10, 2));
	assert_int_equal(refresh(10), 0);
	assert_false(page_cache_open(&pages, INO, 11, 3));
}

/* The kernel may not have heard of the open that drops older pages. */
static void only_the_opener_proves_that_older_pages_are_gone(void **state)
{
	(void)state;
	assert_false(page_cache_open(&pages, INO, 10, 2));
	page_cache_read(&pages, INO, 1, PAGE);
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
	page_cache_refresh(&pages, goal(11, 8), done, &finished);
	page_cache_refresh(&pages, goal(11, 8), done, &finished);
	assert_int_equal(sem_trywait(&finished), -1);
	sem_post(&may_drop);
	sem_post(&may_drop);
	expect_post(&finished);
	expect_post(&finished);
	assert_int_equal(drops, 1);
}

static void without_the_thread_the_caller_drops_nothing(void **state)
{
	(void)state;
	page_cache_stop(&pages);
	assert_int_equal(refresh(11), 0);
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

/* --- files that grow --- */

static void allow_drops(void)
{
	for (int i = 0; i < 16; i++)
		sem_post(&may_drop);
}

static void append(uint64_t offset, uint64_t bytes, bool has_reader)
{
	page_cache_wrote(&pages,
			 &(struct page_cache_write){.ino = INO,
						    .offset = offset,
						    .bytes = bytes,
						    .is_append = true,
						    .has_reader = has_reader});
}

/* Returns when the dropper has looked at every earlier job. */
static void pass_dropper(void)
{
	page_cache_await(&pages, (struct page_cache_goal){.ino = INO + 1});
}

static void pages_go_before_the_size_rises(void **state)
{
	(void)state;
	allow_drops();
	assert_int_equal(tell(11, 1001, 20, true), PAGE_CACHE_GROWN);
	assert_int_equal(tell(11, 1001, 20, true), PAGE_CACHE_GROWN);
	page_cache_await(&pages, goal(11, 20));
	assert_int_equal(raised_size, 20);
	assert_int_equal(drops_before_raise, 1);
	assert_int_equal(drops, 2);
	assert_int_equal(tell(11, 1001, 20, true), PAGE_CACHE_RIGHT);
}

static void an_ignored_reply_gives_the_kernel_no_time(void **state)
{
	(void)state;
	allow_drops();
	assert_int_equal(tell(11, 1001, 20, true), PAGE_CACHE_GROWN);
	page_cache_await(&pages, goal(11, 20));
	assert_int_equal(tell(12, 1000, 20, true), PAGE_CACHE_OLD);
}

static void own_writes_raise_the_size_without_a_drop(void **state)
{
	(void)state;
	allow_drops();
	page_cache_read(&pages, INO, 1, PAGE);
	page_cache_announce(&pages, 0, INO, false);
	page_cache_wrote(&pages,
			 &(struct page_cache_write){.ino = INO,
						    .offset = 8,
						    .bytes = 3 * PAGE,
						    .has_reader = true});
	assert_int_equal(tell(11, 1001, 8 + 3 * PAGE, true), PAGE_CACHE_RIGHT);
	assert_int_equal(drops, 0);
}

static enum page_cache_state tell_mode(mode_t mode, uint64_t size,
				       enum page_cache_request request)
{
	const struct raftfs_attr attr = {.ino = INO,
					 .mode = S_IFREG | mode,
					 .version = size,
					 .mtime_ns = (int64_t)size,
					 .size = size};

	return page_cache_tell(&pages, 0, &attr, request);
}

static void new_permissions_are_not_overtaken(void **state)
{
	(void)state;
	allow_drops();
	assert_int_equal(tell_mode(0600, 20, PAGE_CACHE_BY_NAME),
			 PAGE_CACHE_RIGHT);
	assert_int_equal(tell_mode(0600, 30, PAGE_CACHE_BY_NAME),
			 PAGE_CACHE_RIGHT);
	page_cache_await(&pages, goal(30, 30));
	assert_int_equal(raised_size, 30);
	assert_int_equal(tell_mode(0600, 30, PAGE_CACHE_BY_NAME),
			 PAGE_CACHE_RIGHT);
	assert_int_equal(tell_mode(0600, 40, PAGE_CACHE_BY_NAME),
			 PAGE_CACHE_GROWN);
}

static void lseek_gets_the_size_despite_new_permissions(void **state)
{
	(void)state;
	assert_int_equal(tell_mode(0600, 20, PAGE_CACHE_BY_DESCRIPTOR),
			 PAGE_CACHE_GROWN);
	assert_int_not_equal(tell_mode(04700, 30, PAGE_CACHE_BY_DESCRIPTOR),
			     PAGE_CACHE_GROWN);
}

static void the_kernel_has_the_permissions_of_its_own_chmod(void **state)
{
	(void)state;
	(void)tell_mode(0600, 11, PAGE_CACHE_SETATTR);
	assert_int_equal(tell_mode(0600, 20, PAGE_CACHE_BY_NAME),
			 PAGE_CACHE_GROWN);
}

static void a_truncation_above_the_kernels_size_cancels_a_growth(void **state)
{
	(void)state;
	assert_int_equal(tell(11, 1001, 30, true), PAGE_CACHE_GROWN);
	page_cache_refresh(&pages, goal(11, 30), done, &finished);
	assert_int_equal(tell(12, 1002, 20, true), PAGE_CACHE_GROWN);
	allow_drops();
	expect_post(&finished);
	assert_int_equal(raised_size, 0);
}

static void an_open_that_truncates_cancels_a_growth(void **state)
{
	(void)state;
	page_cache_refresh(&pages, goal(11, 20), done, &finished);
	page_cache_resize(&pages,
			  &(struct raftfs_attr){.ino = INO, .version = 12});
	allow_drops();
	expect_post(&finished);
	assert_int_equal(raised_size, 0);
}

static void a_truncation_cancels_an_earlier_growth(void **state)
{
	(void)state;
	page_cache_refresh(&pages, goal(11, 20), done, &finished);
	(void)tell(12, 1002, 0, false);
	allow_drops();
	expect_post(&finished);
	assert_int_equal(raised_size, 0);
}

static void the_size_follows_unasked_only_if_it_is_larger(void **state)
{
	struct raftfs_attr attr = {.ino = INO, .version = 11, .size = 8};

	(void)state;
	allow_drops();
	page_cache_follow_size(&pages, &attr);
	pass_dropper();
	assert_int_equal(drops, 0);
	attr.size = 9;
	page_cache_follow_size(&pages, &attr);
	pass_dropper();
	assert_int_equal(raised_size, 9);
}

static void an_append_finds_no_last_page(void **state)
{
	(void)state;
	allow_drops();
	page_cache_expect_append(&pages, INO);
	page_cache_read(&pages, INO, 1, PAGE);
	page_cache_announce(&pages, 0, INO, false);
	assert_int_equal(drops, 1);
	append(8, 8, true);
	page_cache_announce(&pages, 0, INO, false);
	assert_int_equal(drops, 1);
	/* A reader comes between the announcement and the WRITE. */
	page_cache_read(&pages, INO, 1, PAGE);
	append(16, 8, true);
	assert_int_equal(drops, 2);
}

static void whole_pages_of_an_append_go_only_for_a_reader(void **state)
{
	(void)state;
	allow_drops();
	append(0, 2 * PAGE, false);
	page_cache_read(&pages, INO, 1, PAGE);
	page_cache_announce(&pages, 0, INO, false);
	assert_int_equal(drops, 0);
	append(2 * PAGE, 3 * PAGE + 1, true);
	assert_int_equal(drops, 1);
	assert_int_equal(last_range.offset, 2 * PAGE);
	assert_int_equal(last_range.bytes, 3 * PAGE);
}

static void the_size_does_not_rise_during_an_append(void **state)
{
	(void)state;
	allow_drops();
	pages.announce_ns = 0;
	page_cache_expect_append(&pages, INO);
	page_cache_announce(&pages, 0, INO, false);
	page_cache_refresh(&pages, goal(11, 100), done, &finished);
	pass_dropper();
	assert_int_equal(raised_size, 0);
	append(8, 8, true);
	expect_post(&finished);
	assert_int_equal(raised_size, 100);
}

static void readers_wait_for_an_append_that_began_before(void **state)
{
	(void)state;
	allow_drops();
	pages.announce_ns = pages.wait_ns;
	page_cache_expect_append(&pages, INO);
	page_cache_refresh(&pages, goal(11, 100), done, &finished);
	pass_dropper();
	assert_int_equal(raised_size, 100);
	assert_int_equal(sem_trywait(&finished), -1);
	page_cache_announce(&pages, 0, INO, false);
	append(8, 8, true);
	expect_post(&finished);
	assert_int_equal(drops, 2);
}

static enum page_cache_state begin_read(pid_t thread)
{
	const struct raftfs_attr attr = {.ino = INO,
					 .mode = S_IFREG,
					 .version = 10,
					 .mtime_ns = 1000,
					 .size = 8};

	return page_cache_tell(&pages, thread, &attr, PAGE_CACHE_BY_DESCRIPTOR);
}

static void announce(pid_t thread, bool is_alone)
{
	page_cache_expect_append(&pages, INO);
	page_cache_announce(&pages, thread, INO, is_alone);
}

static void a_reader_waits_for_an_append_of_another_thread(void **state)
{
	(void)state;
	allow_drops();
	announce(1, false);
	assert_int_equal(begin_read(2), PAGE_CACHE_OLD);
	page_cache_refresh(&pages, goal(10, 8), done, &finished);
	pass_dropper();
	assert_int_equal(sem_trywait(&finished), -1);
	append(8, 8, true);
	expect_post(&finished);
}

static void no_reader_waits_if_the_offset_is_certain(void **state)
{
	(void)state;
	announce(1, true);
	assert_int_equal(begin_read(2), PAGE_CACHE_RIGHT);
}

static void an_announcement_ends_when_its_thread_reads(void **state)
{
	(void)state;
	announce(1, false);
	assert_int_equal(begin_read(1), PAGE_CACHE_RIGHT);
	assert_int_equal(begin_read(2), PAGE_CACHE_RIGHT);
}

static void a_page_that_is_read_between_two_parts_goes(void **state)
{
	(void)state;
	allow_drops();
	announce(1, false);
	page_cache_wrote(&pages, &(struct page_cache_write){.ino = INO,
							    .offset = 8,
							    .bytes = PAGE - 8,
							    .is_append = true,
							    .may_go_on = true});
	page_cache_read(&pages, INO, 1, PAGE);
	append(PAGE, 8, true);
	assert_int_equal(drops, 1);
}

/* The reader was woken by its first READ, and finds the page gone. */
static void drop_and_read_again(void *ctx, uint64_t ino,
				struct page_cache_range range)
{
	drop(ctx, ino, range);
	if (drops == 1)
		page_cache_read(&pages, INO, 1, PAGE);
}

static void an_append_waits_for_a_reader_under_way(void **state)
{
	(void)state;
	allow_drops();
	pages.kernel.drop = drop_and_read_again;
	pages.run_ns = pages.wait_ns;
	page_cache_expect_append(&pages, INO);
	assert_int_equal(begin_read(2), PAGE_CACHE_RIGHT);
	page_cache_read(&pages, INO, 1, PAGE);
	announce(1, false);
	assert_int_equal(drops, 2);
}

/* The drop may wait for a page that the write has locked. */
static void a_write_outlasts_a_drop_that_hangs(void **state)
{
	(void)state;
	pages.wait_ns = NS_PER_MS;
	page_cache_read(&pages, INO, 1, PAGE);
	append(8, 8, true);
	assert_int_equal(drops, 0);
	allow_drops();
	expect_post(&dropped);
}

static void write_direct(uint64_t offset, bool is_append)
{
	assert_true(page_cache_wrote_direct(
		&pages,
		&(struct page_cache_write){.ino = INO,
					   .offset = offset,
					   .bytes = 8,
					   .is_append = is_append},
		done, &finished));
}

static void a_direct_append_ends_when_the_last_page_is_gone(void **state)
{
	(void)state;
	pages.wait_ns = 0;
	write_direct(8, true);
	assert_int_equal(sem_trywait(&finished), 0);
	page_cache_read(&pages, INO, 1, PAGE);
	write_direct(16, true);
	assert_int_equal(sem_trywait(&finished), -1);
	assert_int_equal(tell(11, 1001, 24, true), PAGE_CACHE_GROWN);
	allow_drops();
	expect_post(&finished);
	assert_int_equal(drops, 1);
	assert_int_not_equal(tell(11, 1001, 24, true), PAGE_CACHE_GROWN);
}

static void a_direct_write_at_an_offset_drops_the_pages(void **state)
{
	(void)state;
	allow_drops();
	write_direct(0, false);
	expect_post(&finished);
	assert_int_equal(drops, 1);
}

/* --- files that shrink --- */

static bool may_end(uint64_t offset, uint64_t asked_bytes, uint64_t bytes)
{
	return page_cache_may_end(
		&pages, &(struct page_cache_short_read){INO, 12, offset,
							asked_bytes, bytes});
}

static void only_the_read_of_one_page_lowers_the_size(void **state)
{
	(void)state;
	(void)tell(11, 1001, PAGE + 8, false);
	assert_true(may_end(0, 2 * PAGE, PAGE + 8));
	/* The kernel has ignored the reply. */
	assert_false(may_end(0, 3 * PAGE, PAGE + 8));
	assert_false(may_end(4 * PAGE, 2 * PAGE, 0));
	/* It has not asked. */
	assert_false(may_end(0, 2 * PAGE, PAGE + 4));
	assert_true(may_end(PAGE, PAGE, 4));
	assert_int_equal(tell(13, 1003, PAGE + 8, true), PAGE_CACHE_GROWN);
}

static void no_drop_overtakes_a_smaller_size(void **state)
{
	const struct raftfs_attr attr = {.ino = INO, .version = 12, .size = 7};

	(void)state;
	pages.run_ns = pages.wait_ns;
	assert_false(page_cache_is_shrinking(&pages, &attr));
	page_cache_expect_reply(&pages, INO);
	assert_true(page_cache_is_shrinking(&pages, &attr));
	assert_int_equal(tell(12, 1000, 7, true), PAGE_CACHE_RESIZED);
	assert_true(page_cache_is_shrinking(&pages, &attr));
	assert_int_equal(tell(12, 1000, 7, true), PAGE_CACHE_RESIZED);
}

static void the_next_process_takes_no_truncation_for_growth(void **state)
{
	struct inodes_entry *entry = inodes_lock_file(&inodes, INO);

	(void)state;
	entry->pages =
		(struct inodes_pages){.is_inherited = true, .earlier_size = 8};
	inodes_unlock(&inodes, entry);
	assert_int_equal(tell(12, 1001, 7, true), PAGE_CACHE_RESIZED);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

static void a_holders_own_writes_keep_the_pages(void **state)
{
	struct raftfs_attr attr = {
		.ino = INO, .version = 12, .mtime_ns = 2000, .size = 8};

	(void)state;
	(void)refresh(10);
	assert_true(page_cache_keep(&pages, 10, &attr));
	assert_int_equal(attr.mtime_ns, 1000);
	assert_int_equal(getattr(12, 1000), PAGE_CACHE_RIGHT);
}

static void a_holders_appends_come_with_the_true_time(void **state)
{
	struct raftfs_attr attr = {
		.ino = INO, .version = 12, .mtime_ns = 2000, .size = 8};

	(void)state;
	(void)refresh(10);
	page_cache_expect_append(&pages, INO);
	assert_true(page_cache_keep(&pages, 10, &attr));
	assert_int_equal(attr.mtime_ns, 2000);
}

static void pages_from_before_the_delegation_are_not_kept(void **state)
{
	struct raftfs_attr attr = {
		.ino = INO, .version = 12, .mtime_ns = 2000, .size = 8};

	(void)state;
	(void)refresh(10);
	assert_false(page_cache_keep(&pages, 11, &attr));
	assert_int_equal(attr.mtime_ns, 2000);
	assert_int_equal(refresh(12), 1);
	assert_true(page_cache_keep(&pages, 11, &attr));
}

static void a_holders_smaller_size_comes_with_the_true_time(void **state)
{
	struct raftfs_attr attr = {
		.ino = INO, .version = 12, .mtime_ns = 2000, .size = 7};

	(void)state;
	(void)refresh(10);
	assert_true(page_cache_keep(&pages, 11, &attr));
	assert_true(page_cache_keep(&pages, 10, &attr));
	assert_int_equal(attr.mtime_ns, 2000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_new_time_is_left_to_the_kernel),
		TEST(a_time_from_setattr_leaves_old_pages),
		TEST(a_time_that_was_set_back_leaves_old_pages),
		TEST(a_reply_with_a_smaller_size_waits_for_no_drop),
		TEST(an_overtaken_reply_proves_nothing),
		TEST(a_held_file_keeps_its_pages_until_the_hold_ends),
		TEST(pages_are_kept_while_the_version_stays),
		TEST(only_the_opener_proves_that_older_pages_are_gone),
		TEST(an_unknown_version_always_drops),
		TEST(callers_go_on_and_share_one_drop),
		TEST(an_unasked_drop_waits_for_the_second_look),
		TEST(an_unasked_drop_waits_while_the_kernel_follows),
		TEST(without_the_thread_the_caller_drops_nothing),
		TEST(pages_go_before_the_size_rises),
		TEST(an_ignored_reply_gives_the_kernel_no_time),
		TEST(own_writes_raise_the_size_without_a_drop),
		TEST(new_permissions_are_not_overtaken),
		TEST(lseek_gets_the_size_despite_new_permissions),
		TEST(the_kernel_has_the_permissions_of_its_own_chmod),
		TEST(a_truncation_above_the_kernels_size_cancels_a_growth),
		TEST(an_open_that_truncates_cancels_a_growth),
		TEST(a_truncation_cancels_an_earlier_growth),
		TEST(the_size_follows_unasked_only_if_it_is_larger),
		TEST(an_append_finds_no_last_page),
		TEST(whole_pages_of_an_append_go_only_for_a_reader),
		TEST(the_size_does_not_rise_during_an_append),
		TEST(readers_wait_for_an_append_that_began_before),
		TEST(a_reader_waits_for_an_append_of_another_thread),
		TEST(no_reader_waits_if_the_offset_is_certain),
		TEST(an_announcement_ends_when_its_thread_reads),
		TEST(a_page_that_is_read_between_two_parts_goes),
		TEST(an_append_waits_for_a_reader_under_way),
		TEST(a_write_outlasts_a_drop_that_hangs),
		TEST(a_direct_append_ends_when_the_last_page_is_gone),
		TEST(a_direct_write_at_an_offset_drops_the_pages),
		TEST(only_the_read_of_one_page_lowers_the_size),
		TEST(no_drop_overtakes_a_smaller_size),
		TEST(the_next_process_takes_no_truncation_for_growth),
		TEST(a_holders_own_writes_keep_the_pages),
		TEST(a_holders_appends_come_with_the_true_time),
		TEST(pages_from_before_the_delegation_are_not_kept),
		TEST(a_holders_smaller_size_comes_with_the_true_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
