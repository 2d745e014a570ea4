/* The coherence page: what a mark says of earlier answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <pthread.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/treehash.h"
#include "common/units.h"
#include "shm/coherence.h"

struct fixture {
	int fd;
	struct coherence_page *page;
	const struct coherence_page *view;
};

static int make_page(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));

	assert_non_null(f);
	assert_int_equal(coherence_create(&f->fd, &f->page), RFS_ERR_OK);
	assert_int_equal(coherence_map(f->fd, &f->view), RFS_ERR_OK);
	coherence_begin(f->page, 10);
	coherence_complete(f->page, 3, 10);
	*state = f;
	return 0;
}

static int drop_page(void **state)
{
	struct fixture *f = *state;

	coherence_unmap(f->page);
	coherence_unmap(f->view);
	close(f->fd);
	free(f);
	return 0;
}

static void a_mark_outdates_answers_of_earlier_states_alone(void **state)
{
	struct fixture *f = *state;
	uint64_t changed = treehash_inode(7), other = treehash_inode(8);

	coherence_mark(f->page, changed, 12);
	assert_false(coherence_same(f->view, changed, 11));
	assert_true(coherence_same(f->view, changed, 12));
	assert_true(coherence_same(f->view, other, 10));
}

static void a_mark_never_goes_back(void **state)
{
	struct fixture *f = *state;
	uint64_t changed = treehash_name(1, "name", 4);

	coherence_mark(f->page, changed, 15);
	coherence_mark(f->page, changed, 12);
	assert_false(coherence_same(f->view, changed, 14));
}

static void answers_before_the_first_mark_prove_nothing(void **state)
{
	struct fixture *f = *state;

	assert_false(coherence_same(f->view, treehash_inode(7), 9));
	assert_true(coherence_same(f->view, treehash_inode(7), 10));
	coherence_begin(f->page, 20);
	assert_false(coherence_same(f->view, treehash_inode(7), 19));
}

static void marks_cover_one_term_up_to_their_last_entry(void **state)
{
	struct fixture *f = *state;

	assert_true(coherence_covers(f->view, 3, 10));
	assert_false(coherence_covers(f->view, 3, 11));
	assert_false(coherence_covers(f->view, 4, 10));
	/* Entries after 8 are void, and another one took the place of 9. */
	coherence_complete(f->page, 4, 9);
	assert_false(coherence_covers(f->view, 3, 9));
	assert_true(coherence_covers(f->view, 4, 9));
	assert_false(coherence_covers(f->view, 4, 10));
}

static void nobody_else_can_write_it(void **state)
{
	struct fixture *f = *state;
	const size_t bytes = sizeof(*f->page);
	uint64_t zero = 0;

	assert_ptr_equal(
		mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, f->fd, 0),
		MAP_FAILED);
	assert_int_equal(pwrite(f->fd, &zero, sizeof(zero), 64), -1);
}

static void a_page_of_another_kind_is_refused(void **state)
{
	const struct coherence_page *view;
	void *map;
	int fd;

	(void)state;
	assert_int_equal(page_create("clock", COHERENCE_MAGIC,
				     COHERENCE_VERSION, 1, &fd, &map),
			 RFS_ERR_OK);
	assert_int_equal(coherence_map(fd, &view), RFS_ERR_VERSION);
	page_unmap(map);
	close(fd);
}

static void *complete_more(void *arg)
{
	struct fixture *f = arg;

	usleep(20000);
	coherence_complete(f->page, 3, 11);
	return NULL;
}

static void who_waits_wakes_when_entries_are_complete(void **state)
{
	struct fixture *f = *state;
	uint32_t turns = f->view->turns;
	pthread_t thread;

	assert_int_equal(pthread_create(&thread, NULL, complete_more, f), 0);
	while (!coherence_covers(f->view, 3, 11))
		coherence_wait(f->view, turns, 60 * NS_PER_SEC);
	pthread_join(thread, NULL);
	/* It moved since: no wait. */
	coherence_wait(f->view, turns, 60 * NS_PER_SEC);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_page, drop_page)
	const struct CMUnitTest tests[] = {
		TEST(a_mark_outdates_answers_of_earlier_states_alone),
		TEST(a_mark_never_goes_back),
		TEST(answers_before_the_first_mark_prove_nothing),
		TEST(marks_cover_one_term_up_to_their_last_entry),
		TEST(nobody_else_can_write_it),
		TEST(a_page_of_another_kind_is_refused),
		TEST(who_waits_wakes_when_entries_are_complete),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
