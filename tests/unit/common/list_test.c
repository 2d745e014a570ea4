/* The macros that common/list.h adds to utlist's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/list.h"

struct item {
	struct item *prev, *next;
};

static void a_queue_keeps_its_order_and_its_end(void **state)
{
	struct item items[3];
	struct item *list = NULL;

	(void)state;
	assert_null(DL_SHIFT(list));
	assert_null(DL_LAST(list));
	DL_APPEND(list, &items[0]);
	DL_APPEND(list, &items[1]);
	assert_ptr_equal(DL_SHIFT(list), &items[0]);
	assert_ptr_equal(DL_LAST(list), &items[1]);
	DL_APPEND(list, &items[2]);
	assert_ptr_equal(DL_SHIFT(list), &items[1]);
	assert_ptr_equal(DL_SHIFT(list), &items[2]);
	assert_null(list);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_queue_keeps_its_order_and_its_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
