/* When new NTS keys are fetched. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/timesyncd/ntsserver.h"
#include "timesyncd/core/keyring.h"
#include "timesyncd/references/siv.h"

#define TODAY_S INT64_C(1790000000)

static struct keyring ring;
static struct keyring_keys keys;
static int64_t now_ns;

static void fetch(void)
{
	assert_true(keyring_begin_fetch(&ring, now_ns));
	assert_false(keyring_begin_fetch(&ring, now_ns + KEYRING_LIFE_NS));
	ntsserver_session(&keys.session, 8, 100);
	keyring_fetched(&ring, &keys, now_ns);
}

static void begin(void)
{
	memset(&ring, 0, sizeof(ring));
	memset(&keys, 0, sizeof(keys));
	now_ns = NS_PER_SEC;
}

static void ask(void)
{
	uint8_t packet[NTS_PACKET_BYTES];

	assert_true(ntsserver_ask(&ring.keys.session, 9, packet) > 0);
}

static bool accepts(struct bytes answer)
{
	return keyring_accepts(&ring, &siv_cipher, answer);
}

static bool accepts_time(int64_t unix_s)
{
	return accepts(ntsserver_answer(9, 1, unix_s * NS_PER_SEC));
}

/* Whole seconds until a fetch begins; it fails. */
static int64_t fail_next_fetch(void)
{
	int64_t waited_s = 0;

	for (; !keyring_begin_fetch(&ring, now_ns); now_ns += NS_PER_SEC)
		assert_true(++waited_s < 1000);
	keyring_fetched(&ring, NULL, now_ns);
	return waited_s;
}

static void failures_lengthen_the_pause(void **state)
{
	static const int64_t pauses_s[] = {0,  10,  15,	 23,  34,  51,
					   76, 114, 171, 257, 300, 300};

	(void)state;
	begin();
	for (size_t i = 0; i < sizeof(pauses_s) / sizeof(*pauses_s); i++)
		assert_int_equal(fail_next_fetch(), pauses_s[i]);
}

static void only_keys_that_work_reset_the_pause(void **state)
{
	(void)state;
	for (int works = 0; works < 2; works++) {
		begin();
		for (int i = 0; i < 3; i++)
			fail_next_fetch();
		now_ns += KEYRING_PAUSE_MOST_NS;
		fetch();
		ask();
		if (works) {
			assert_true(accepts_time(TODAY_S));
			ask();
		}
		assert_false(accepts(ntsserver_nak(9)));
		keyring_missed(&ring);
		assert_int_equal(fail_next_fetch(), works ? 10 : 34);
	}
}

static void a_nak_before_the_true_answer_costs_nothing(void **state)
{
	(void)state;
	begin();
	fetch();
	now_ns += KEYRING_PAUSE_MOST_NS;
	ask();
	assert_false(accepts(ntsserver_nak(9)));
	assert_non_null(strstr(ring.fault, "NAK"));
	assert_false(keyring_begin_fetch(&ring, now_ns));
	assert_true(accepts_time(TODAY_S));
	assert_null(ring.fault);
	ask();
	keyring_missed(&ring);
	assert_false(keyring_begin_fetch(&ring, now_ns));
}

static void old_keys_serve_until_there_are_new_ones(void **state)
{
	(void)state;
	begin();
	fetch();
	ask();
	assert_false(accepts(ntsserver_nak(9)));
	keyring_missed(&ring);
	fail_next_fetch();
	ask();
	assert_true(accepts_time(TODAY_S));
	assert_false(keyring_begin_fetch(&ring, KEYRING_LIFE_NS - 1));
	assert_true(keyring_begin_fetch(&ring, KEYRING_LIFE_NS + NS_PER_SEC));
}

static void the_loss_of_all_cookies_calls_for_keys(void **state)
{
	(void)state;
	begin();
	fetch();
	now_ns += KEYRING_PAUSE_MOST_NS;
	for (int i = 0; i < 8; i++) {
		ask();
		assert_false(keyring_begin_fetch(&ring, now_ns));
		keyring_missed(&ring);
	}
	fetch();
}

static void unchecked_dates_must_hold_the_servers_time(void **state)
{
	(void)state;
	for (int64_t off_s = -11; off_s <= 11; off_s++) {
		bool within = off_s >= -10 && off_s <= 10;

		begin();
		keys.undated = true;
		keys.not_before_s = TODAY_S - 10;
		keys.not_after_s = TODAY_S + 10;
		fetch();
		ask();
		assert_true(accepts_time(TODAY_S));
		ask();
		assert_int_equal(accepts_time(TODAY_S + off_s), within);
		assert_int_equal(keyring_is_spent(&ring), !within);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(failures_lengthen_the_pause),
		cmocka_unit_test(only_keys_that_work_reset_the_pause),
		cmocka_unit_test(a_nak_before_the_true_answer_costs_nothing),
		cmocka_unit_test(old_keys_serve_until_there_are_new_ones),
		cmocka_unit_test(the_loss_of_all_cookies_calls_for_keys),
		cmocka_unit_test(unchecked_dates_must_hold_the_servers_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
