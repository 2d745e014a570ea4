/* The thread that waits for marks holds its stripe nearly all the time. It must
 * starve no other thread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <unistd.h>

#include "client/mount/cache/nodepages.h"

static struct nodepages pages;
static struct nodepages_stripe *const waiters =
	&pages.stripes[NODEPAGES_STRIPES];

static void counting_does_not_wait_for_that_thread(void **state)
{
	(void)state;
	nodepages_init(&pages, NULL);
	nodepages_note(&pages, true);
	pthread_mutex_lock(&waiters->lock);
	assert_int_equal(nodepages_count(&pages).given, 1);
	pthread_mutex_unlock(&waiters->lock);
	nodepages_fini(&pages);
}

static void *replace(void *set)
{
	nodepages_use(&pages, set);
	return NULL;
}

static void its_next_wait_uses_new_pages(void **state)
{
	struct nodepages_set set = {.clock = NULL};
	struct coherence_page *page;
	uint32_t turns = 0;
	pthread_t thread;
	int fd;

	(void)state;
	assert_int_equal(coherence_create(&fd, &page), RFS_ERR_OK);
	coherence_complete(page, 1, 10);
	assert_int_equal(coherence_map(fd, &set.coherence), RFS_ERR_OK);
	nodepages_init(&pages, NULL);

	pthread_mutex_lock(&waiters->lock);
	assert_int_equal(pthread_create(&thread, NULL, replace, &set), 0);
	while (nodepages_complete(&pages) != 10)
		usleep(1000);
	pthread_mutex_unlock(&waiters->lock);
	assert_true(nodepages_wait(&pages, &turns, 0));

	pthread_join(thread, NULL);
	nodepages_fini(&pages);
	coherence_unmap(page);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(counting_does_not_wait_for_that_thread),
		cmocka_unit_test(its_next_wait_uses_new_pages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
