/* The window on a model of a link that carries one transfer after another. */
#include "common/flow_window.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

#include <cmocka.h>

#include "common/units.h"

#define COUNT 600

static const struct flow_window_limits limits = {2 * MIB, 64 * MIB, NS_PER_SEC};

/* Sends COUNT MiB. The link must be busy, and in the end its queue short. */
static void carry(struct flow_window *window, int64_t *now_ns, int64_t mbit)
{
	const int64_t each_ns = (int64_t)MIB * 8000 / mbit;
	const int64_t latency_ns = 80 * NS_PER_MS, start_ns = *now_ns;
	int64_t begun_ns[COUNT] = {0}, free_ns = 0;

	for (int sent = 0, done = 0; done < COUNT; done++) {
		for (; sent < COUNT && flow_window_has_room(window); sent++) {
			begun_ns[sent] = *now_ns;
			flow_window_begin(window, MIB, *now_ns);
		}
		assert_true(window->flight_bytes <= limits.max_bytes);
		free_ns = MAX(free_ns, begun_ns[done]) + each_ns;
		*now_ns = free_ns + latency_ns;
		flow_window_arrived(window, MIB, begun_ns[done], *now_ns);
	}
	assert_true(*now_ns - start_ns < COUNT * each_ns * 11 / 10);
	assert_true(*now_ns - begun_ns[COUNT - 1] <=
		    2 * (limits.delay_ns + each_ns));
	assert_in_range(flow_window_wait_ns(window, MIB, *now_ns),
			each_ns * 9 / 10, each_ns * 11 / 10);
}

static void it_follows_a_rate_that_changes(void **state)
{
	static const int64_t mbits[] = {5, 1000, 10, 100, 1};
	struct flow_window window;
	int64_t now_ns = NS_PER_SEC;

	(void)state;
	flow_window_init(&window, &limits);
	for (size_t i = 0; i < sizeof(mbits) / sizeof(mbits[0]); i++)
		carry(&window, &now_ns, mbits[i]);
	assert_true(
		flow_window_wait_ns(&window, MIB, now_ns + 61 * NS_PER_SEC) <
		10 * NS_PER_MS);
}

static void progress_counts_until_a_transfer_is_overtaken(void **state)
{
	const int64_t s = NS_PER_SEC;
	struct flow_window window;

	(void)state;
	flow_window_init(&window, &limits);
	flow_window_begin(&window, MIB, s);
	assert_int_equal(flow_window_silent_ns(&window, s, 4 * s), 3 * s);
	assert_int_equal(flow_window_wait_ns(&window, 0, 4 * s), 3 * s);
	flow_window_moved(&window, 90 * s);
	assert_int_equal(flow_window_silent_ns(&window, s, 91 * s), s);
	flow_window_begin(&window, MIB, 91 * s);
	flow_window_arrived(&window, MIB, 91 * s, 92 * s);
	assert_int_equal(flow_window_silent_ns(&window, s, 92 * s), 91 * s);
}

static void it_doubles_when_a_round_arrives_at_once(void **state)
{
	struct flow_window window;

	(void)state;
	flow_window_init(&window, &limits);
	for (int round = 0; round < 3; round++) {
		while (flow_window_has_room(&window))
			flow_window_begin(&window, MIB, 1);
		while (window.flight_bytes > 0)
			flow_window_arrived(&window, MIB, 1, 1);
	}
	assert_int_equal(window.limit_bytes, 16 * MIB);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_follows_a_rate_that_changes),
		cmocka_unit_test(it_doubles_when_a_round_arrives_at_once),
		cmocka_unit_test(progress_counts_until_a_transfer_is_overtaken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
