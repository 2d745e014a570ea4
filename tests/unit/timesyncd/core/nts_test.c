/* Requests and answers of NTS have the layouts of RFC 8915, section 5. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/timesyncd/ntsserver.h"
#include "timesyncd/references/siv.h"

static struct nts_session session;
static uint8_t packet[NTS_PACKET_BYTES];

static enum nts_verdict judge(struct bytes answer)
{
	return nts_answer(&session, &siv_cipher, answer);
}

static void assert_filled(const uint8_t *at, uint8_t value, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		assert_int_equal(at[i], value);
}

static void a_request_has_id_cookie_placeholders_and_tag(void **state)
{
	uint8_t key[NTS_KEY_BYTES], nothing[1];

	(void)state;
	ntsserver_session(&session, 6, 98);
	assert_int_equal(ntsserver_ask(&session, 0xaa, packet),
			 48 + 36 + 3 * 104 + 40);
	assert_memory_equal(packet + 48, "\x01\x04\x00\x24", 4);
	assert_filled(packet + 52, 0xaa, 32);
	assert_memory_equal(packet + 84, "\x02\x04\x00\x68", 4);
	assert_filled(packet + 88, 1, 98);
	assert_filled(packet + 186, 0, 2);
	for (size_t at = 188; at < 396; at += 104) {
		assert_memory_equal(packet + at, "\x03\x04\x00\x68", 4);
		assert_filled(packet + at + 4, 0, 100);
	}
	assert_memory_equal(packet + 396, "\x04\x04\x00\x28\x00\x10\x00\x10",
			    8);
	memset(key, 1, sizeof(key));
	assert_true(siv_cipher.open(key, (struct bytes){packet + 404, 16},
				    (struct bytes){packet, 396},
				    (struct bytes){packet + 420, 16}, nothing));
}

static void each_cookie_is_sent_once_and_then_nothing(void **state)
{
	(void)state;
	ntsserver_session(&session, 8, 100);
	for (size_t i = 1; i <= 8; i++) {
		assert_int_equal(ntsserver_ask(&session, 1, packet),
				 48 + 36 + i * 104 + 40);
		assert_int_equal(packet[88], i);
	}
	assert_int_equal(ntsserver_ask(&session, 1, packet), 0);
}

static void long_cookies_get_fewer_placeholders(void **state)
{
	(void)state;
	ntsserver_session(&session, 1, NTS_COOKIE_BYTES);
	assert_int_equal(ntsserver_ask(&session, 1, packet),
			 48 + 36 + 2 * (4 + NTS_COOKIE_BYTES) + 40);
}

static void an_answer_counts_once_and_refills_the_cookies(void **state)
{
	(void)state;
	ntsserver_session(&session, 3, 100);
	ntsserver_ask(&session, 9, packet);
	assert_int_equal(judge(ntsserver_answer(8, 6, 0)), NTS_FOREIGN);
	assert_int_equal(judge(ntsserver_answer(9, 8, 0)), NTS_AUTHENTIC);
	assert_int_equal(session.cookies.count, NTS_COOKIES_MAX);
	assert_int_equal(session.cookies.list[7].bytes, 100);
	assert_filled(session.cookies.list[7].data, 0xcc, 100);
	assert_int_equal(judge(ntsserver_answer(9, 8, 0)), NTS_FOREIGN);
}

static void no_changed_or_shortened_answer_is_authentic(void **state)
{
	struct bytes answer = ntsserver_answer(9, 1, 0);
	struct bytes changed = {packet, answer.bytes};

	(void)state;
	ntsserver_session(&session, 3, 100);
	ntsserver_ask(&session, 9, packet);
	memcpy(packet, answer.data, answer.bytes);
	for (size_t bit = 0; bit < 8 * answer.bytes; bit++) {
		packet[bit / 8] ^= (uint8_t)(1u << bit % 8);
		assert_int_not_equal(judge(changed), NTS_AUTHENTIC);
		packet[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
	for (changed.bytes = 0; changed.bytes < answer.bytes; changed.bytes++)
		assert_int_not_equal(judge(changed), NTS_AUTHENTIC);
	assert_int_equal(session.cookies.count, 2);
	assert_int_equal(judge((struct bytes){packet, 48}), NTS_PLAIN);
	assert_int_equal(judge((struct bytes){packet, 84}), NTS_FORGED);
	assert_int_equal(judge(answer), NTS_AUTHENTIC);
}

static void cookies_behind_the_authenticator_are_not_taken(void **state)
{
	struct bytes answer = ntsserver_answer(9, 1, 0);

	(void)state;
	ntsserver_session(&session, 3, 100);
	ntsserver_ask(&session, 9, packet);
	memcpy(packet, answer.data, answer.bytes);
	memcpy(packet + answer.bytes, (const uint8_t[]){2, 4, 0, 16}, 4);
	assert_int_equal(judge((struct bytes){packet, answer.bytes + 16}),
			 NTS_AUTHENTIC);
	assert_int_equal(session.cookies.count, 3);
}

static void a_nak_needs_the_id_and_ends_nothing(void **state)
{
	(void)state;
	ntsserver_session(&session, 3, 100);
	ntsserver_ask(&session, 9, packet);
	assert_int_equal(judge(ntsserver_nak(8)), NTS_FOREIGN);
	assert_int_equal(judge(ntsserver_nak(9)), NTS_NAK);
	assert_int_equal(judge(ntsserver_answer(9, 1, 0)), NTS_AUTHENTIC);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_has_id_cookie_placeholders_and_tag),
		cmocka_unit_test(each_cookie_is_sent_once_and_then_nothing),
		cmocka_unit_test(long_cookies_get_fewer_placeholders),
		cmocka_unit_test(an_answer_counts_once_and_refills_the_cookies),
		cmocka_unit_test(no_changed_or_shortened_answer_is_authentic),
		cmocka_unit_test(
			cookies_behind_the_authenticator_are_not_taken),
		cmocka_unit_test(a_nak_needs_the_id_and_ends_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
