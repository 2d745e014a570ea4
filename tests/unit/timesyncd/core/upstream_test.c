/* The gap that an NTP server allows, and the reasons of its rejections. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "timesyncd/core/reference.h"
#include "timesyncd/core/upstream.h"

static const struct ntp_packet sixteen_s = {.poll = 4};

static int answers_until_faster(struct upstream *upstream)
{
	int64_t gap_ns = upstream->gap_ns;
	int count = 0;

	while (upstream->gap_ns == gap_ns && count < 1000) {
		upstream_note(upstream, NTP_TAKEN, &sixteen_s);
		count++;
	}
	return count;
}

static void the_gap_comes_down_again_after_one_kiss(void **state)
{
	struct upstream upstream;

	(void)state;
	upstream_init(&upstream);
	upstream_note(&upstream, NTP_TOO_OFTEN, &sixteen_s);
	assert_int_equal(upstream.gap_ns, 16 * NS_PER_SEC);
	for (int halvings = 0; halvings < 3; halvings++)
		assert_int_equal(answers_until_faster(&upstream), 4);
	assert_int_equal(answers_until_faster(&upstream), 1000);
	assert_int_equal(upstream.gap_ns, REFERENCE_SERVER_GAP_NS);
}

static void a_kiss_doubles_a_configured_interval(void **state)
{
	struct upstream upstream;

	(void)state;
	upstream_init(&upstream);
	upstream.poll_ns = 32 * NS_PER_SEC;
	upstream_note(&upstream, NTP_TOO_OFTEN, &sixteen_s);
	assert_int_equal(upstream.gap_ns, 64 * NS_PER_SEC);
	assert_int_equal(answers_until_faster(&upstream), 4);
	assert_int_equal(upstream.gap_ns, REFERENCE_SERVER_GAP_NS);
}

static void a_fixed_limit_is_tried_ever_more_rarely(void **state)
{
	struct upstream upstream;
	int kisses = 0;

	(void)state;
	upstream_init(&upstream);
	for (int i = 0; i < 5400; i++) { /* a day */
		bool too_often = upstream.gap_ns < 16 * NS_PER_SEC;

		kisses += too_often;
		upstream_note(&upstream, too_often ? NTP_TOO_OFTEN : NTP_TAKEN,
			      &sixteen_s);
		assert_true(upstream.gap_ns <= 16 * NS_PER_SEC);
	}
	assert_in_range(kisses, 8, 30);
}

static void each_reason_is_news_once_and_shown_each_time(void **state)
{
	struct upstream upstream;

	(void)state;
	upstream_init(&upstream);
	for (int round = 0; round < 2; round++)
		for (int i = NTP_FOREIGN; i <= NTP_KISSED; i++) {
			enum ntp_verdict verdict = (enum ntp_verdict)i;

			if (verdict == NTP_UNWELCOME)
				continue;
			assert_int_equal(
				upstream_note(&upstream, verdict, &sixteen_s),
				round == 0);
			assert_string_equal(upstream_fail(&upstream),
					    ntp_verdict_text(verdict));
			assert_null(upstream_fail(&upstream));
		}
}

static void a_denial_lasts(void **state)
{
	struct upstream upstream;

	(void)state;
	upstream_init(&upstream);
	assert_true(upstream_note(&upstream, NTP_UNWELCOME, &sixteen_s));
	for (int i = 0; i < 2; i++)
		assert_string_equal(upstream_fail(&upstream),
				    ntp_verdict_text(NTP_UNWELCOME));
	assert_true(upstream.denied);
}

/* The core refuses stamps that are more than 36 years from the base. */
static void a_server_that_leaves_1970_gets_a_new_base(void **state)
{
	const int64_t today_ns = NTP_RELEASE_S * NS_PER_SEC;
	struct upstream server;

	(void)state;
	upstream_init(&server);
	upstream_rebase(&server, 5);
	upstream_rebase(&server, 86400 * NS_PER_SEC);
	assert_int_equal(server.base_ns, 5);
	assert_int_equal(server.bases, 1);
	upstream_rebase(&server, today_ns);
	assert_int_equal(server.base_ns, today_ns);
	assert_int_equal(server.bases, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_server_that_leaves_1970_gets_a_new_base),
		cmocka_unit_test(the_gap_comes_down_again_after_one_kiss),
		cmocka_unit_test(a_kiss_doubles_a_configured_interval),
		cmocka_unit_test(a_fixed_limit_is_tried_ever_more_rarely),
		cmocka_unit_test(each_reason_is_news_once_and_shown_each_time),
		cmocka_unit_test(a_denial_lasts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
