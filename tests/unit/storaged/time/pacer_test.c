/* How long keep-alives wait, and how that brings clients into step. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/param.h>

#include "storaged/time/pacer.h"

#define LIFE_NS (10 * NS_PER_SEC)
#define CLIENTS 100
/* A client of 0.10 asks again so long after an answer. */
#define PAUSE_NS (3500 * NS_PER_MS)

static void a_lone_or_late_session_does_not_wait(void **state)
{
	struct pacer pacer = {.session = 0};

	(void)state;
	assert_int_equal(pacer_wait_ns(&pacer, 1, LIFE_NS, 0, 1), 0);
	assert_int_equal(pacer_wait_ns(&pacer, 2, LIFE_NS, 0, 2),
			 PACER_LONG_NS);
	assert_int_equal(pacer_wait_ns(&pacer, 1, LIFE_NS, 0, 3),
			 PACER_SHORT_NS);
	assert_int_equal(pacer_wait_ns(&pacer, 2, LIFE_NS, LIFE_NS, 4), 0);
	assert_int_equal(pacer_wait_ns(&pacer, 2, LIFE_NS, 0, LIFE_NS), 0);
}

static void clients_that_count_from_their_answer_fall_into_step(void **state)
{
	struct pacer pacer = {.session = 0};
	int64_t asks_ns[CLIENTS], due_ns = INT64_MAX;
	int answered = 0;

	(void)state;
	for (int i = 0; i < CLIENTS; i++)
		asks_ns[i] = i * PAUSE_NS / CLIENTS;
	for (int64_t now_ns = 0; answered < CLIENTS; now_ns += NS_PER_MS) {
		assert_true(now_ns < 70 * NS_PER_SEC);
		for (int i = 0; i < CLIENTS; i++) {
			if (asks_ns[i] != now_ns)
				continue;
			const int64_t wait_ns =
				pacer_wait_ns(&pacer, (uint64_t)i + 1, LIFE_NS,
					      PAUSE_NS, now_ns);

			due_ns = MIN(due_ns, now_ns + wait_ns);
		}
		if (now_ns < due_ns)
			continue;
		due_ns = INT64_MAX;
		answered = 0;
		for (int i = 0; i < CLIENTS; i++)
			if (asks_ns[i] <= now_ns) {
				asks_ns[i] = now_ns + PAUSE_NS;
				answered++;
			}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lone_or_late_session_does_not_wait),
		cmocka_unit_test(
			clients_that_count_from_their_answer_fall_into_step),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
