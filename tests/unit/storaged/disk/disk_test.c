/* Reading ahead can be stopped: the loop waits for a scan that it ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/mman.h>
#include <unistd.h>

#include "common/units.h"
#include "storaged/disk/disk.h"

static bool count_down(void *ctx)
{
	int *left = ctx;

	return --*left > 0;
}

static void a_prefetch_asks_whether_to_go_on(void **state)
{
	int fd = memfd_create("state", MFD_CLOEXEC);
	int left = 100;

	(void)state;
	assert_int_equal(ftruncate(fd, 64 * MIB), 0);
	assert_true(disk_prefetch(fd, count_down, &left));
	assert_in_range(100 - left, 8, 32);
	left = 2;
	assert_false(disk_prefetch(fd, count_down, &left));
	assert_int_equal(left, 0);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_prefetch_asks_whether_to_go_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
