/* How storaged applies many committed entries: in batches that end by time, so
 * that its loop handles other events in between. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "common/units.h"
#include "storaged/disk/state.h"
#include "tests/unit/storaged/trio.h"

#define FILES 100

/* Added to CLOCK_MONOTONIC_RAW at each reading: to storaged, whatever it does
 * between two readings takes at least this long. */
static _Atomic int64_t step_ns;
static _Atomic int64_t added_ns; /* storaged's threads read the clock too */

int clock_gettime(clockid_t clock, struct timespec *now)
{
	if (syscall(SYS_clock_gettime, clock, now) != 0)
		return -1;
	if (clock != CLOCK_MONOTONIC_RAW)
		return 0;
	added_ns += step_ns;
	int64_t ns = now->tv_nsec + added_ns;
	now->tv_sec += ns / NS_PER_SEC;
	now->tv_nsec = ns % NS_PER_SEC;
	return 0;
}

static int setup(void **state)
{
	*state = trio_new(3);
	return 0;
}

static int teardown(void **state)
{
	step_ns = 0;
	trio_free(*state);
	return 0;
}

/* The entries that node 3 applied in each turn of the loop. */
struct turns {
	struct ev_prepare watcher;
	struct trio *trio;
	uint64_t applied;
	uint64_t most;
};

static void on_turn(struct ev_loop *loop, struct ev_prepare *watcher,
		    int events)
{
	struct turns *turns = watcher->data;

	(void)loop;
	(void)events;
	if (!turns->trio->nodes[2].up)
		return;
	uint64_t applied = state_applied(turns->trio->nodes[2].s.state);
	if (applied - turns->applied > turns->most)
		turns->most = applied - turns->applied;
	turns->applied = applied;
}

/* The most entries that node 3 applies in one turn while it catches up with
 * FILES entries. */
static uint64_t most_in_a_turn(struct trio *trio)
{
	struct turns turns = {.trio = trio};
	char name[16];

	turns.applied = state_applied(trio->nodes[2].s.state);
	trio_stop(trio, 3);
	for (int i = 0; i < FILES; i++) {
		snprintf(name, sizeof(name), "f%d", i);
		assert_int_equal(trio_put(trio, 1, name, "x", 1), RFS_ERR_OK);
	}
	ev_prepare_init(&turns.watcher, on_turn);
	turns.watcher.data = &turns;
	ev_prepare_start(trio->loop, &turns.watcher);
	trio_start(trio, 3);
	trio_until(trio, trio_all_applied);
	ev_prepare_stop(trio->loop, &turns.watcher);
	assert_int_not_equal(trio_find(trio, 3, "f99"), 0);
	return turns.most;
}

static void slow_entries_are_applied_one_in_each_turn_of_the_loop(void **state)
{
	step_ns = 20 * NS_PER_MS;
	assert_int_equal(most_in_a_turn(*state), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			slow_entries_are_applied_one_in_each_turn_of_the_loop,
			setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
