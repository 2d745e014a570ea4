/* Lost locks that an earlier process has left in the shared state.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/base/opens.h"
#include "client/mount/file/stops.h"

/* No process has these ids, so none is the child of another. */
enum { OPEN_INO = 7, SESSION = 50, HOLDER = (1 << 22) - 2, OTHER };

static struct stops stops;

static int set_up(void **state)
{
	(void)state;
	stops_init(&stops);
	return mountstate_create() != RFS_ERR_OK;
}

static int tear_down(void **state)
{
	(void)state;
	stops_fini(&stops);
	mountstate_detach();
	return 0;
}

static struct mountstate_open *open_file(uint64_t ino)
{
	struct mountstate_open *open =
		opens_find(opens_add(&(struct mountstate_open){.ino = ino}));

	stops_open(&stops, open);
	return open;
}

static void restart(void)
{
	stops_fini(&stops);
	stops_init(&stops);
	stops_attach(&stops);
}

static void a_former_holder_stays_stopped(void **state)
{
	const struct mountstate_open *before = open_file(OPEN_INO);
	uint64_t fence;

	(void)state;
	stops_lose_holder(&stops, stops_add_holder(&stops, SESSION, HOLDER, 0));
	assert_non_null(stops_add_holder(&stops, SESSION, OTHER, 0));
	stops_move_holders(&stops, SESSION + 1);
	assert_int_equal(
		stops_fence(&stops, NULL, before, OTHER, false, &fence),
		RFS_ERR_OK);
	assert_int_equal(fence, SESSION + 1);
	restart();
	assert_int_equal(
		stops_fence(&stops, NULL, before, HOLDER, true, &fence),
		RFS_ERR_STALE);
	assert_int_equal(stops_fence(&stops, NULL, before, OTHER, true, &fence),
			 RFS_ERR_OK);
	assert_int_equal(stops_fence(&stops, NULL, open_file(OPEN_INO), HOLDER,
				     true, &fence),
			 RFS_ERR_OK);
}

int main(void)
{
#define IN_STATE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		IN_STATE(a_former_holder_stays_stopped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
