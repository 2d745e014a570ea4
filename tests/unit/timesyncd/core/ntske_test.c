/* The records of key establishment have the layouts of RFC 8915, section 4. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "timesyncd/core/ntske.h"

#define PROTOCOL   "\x80\x01\x00\x02\x00\x00"
#define AEAD	   "\x00\x04\x00\x02\x00\x0f"
#define COOKIE	   "\x00\x05\x00\x04wxyz"
#define END	   "\x80\x00\x00\x00"
#define TEXT(text) ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})

static struct ntske_response response;
static const char *why;

static enum ntske_verdict parse(struct bytes received)
{
	return ntske_parse(received, &response, &why);
}

static void the_request_offers_ntp_with_aes_siv(void **state)
{
	uint8_t request[NTSKE_REQUEST_BYTES], context[NTSKE_CONTEXT_BYTES];

	(void)state;
	ntske_request(request);
	assert_memory_equal(request, PROTOCOL "\x80\x04\x00\x02\x00\x0f" END,
			    16);
	ntske_context(false, context);
	assert_memory_equal(context, "\x00\x00\x00\x0f\x00", 5);
	ntske_context(true, context);
	assert_memory_equal(context, "\x00\x00\x00\x0f\x01", 5);
}

static void a_response_is_done_with_its_last_byte(void **state)
{
	const struct bytes whole =
		TEXT(PROTOCOL AEAD "\x80\x06\x00\x06ntp.ex"
				   "\x80\x07\x00\x02\x04\x63"
				   "\x12\x34\x00\x01?" COOKIE COOKIE END);

	(void)state;
	for (size_t bytes = 0; bytes < whole.bytes; bytes++)
		assert_int_equal(parse((struct bytes){whole.data, bytes}),
				 NTSKE_INCOMPLETE);
	assert_int_equal(parse(whole), NTSKE_DONE);
	assert_string_equal(response.host, "ntp.ex");
	assert_int_equal(response.port, 1123);
	assert_int_equal(response.cookies.count, 2);
	assert_int_equal(response.cookies.list[1].bytes, 4);
	assert_memory_equal(response.cookies.list[1].data, "wxyz", 4);

	assert_int_equal(
		parse(TEXT(COOKIE COOKIE COOKIE COOKIE COOKIE COOKIE COOKIE
				   COOKIE COOKIE AEAD PROTOCOL END)),
		NTSKE_DONE);
	assert_string_equal(response.host, "");
	assert_int_equal(response.port, 123);
	assert_int_equal(response.cookies.count, NTS_COOKIES_MAX);
}

static void each_fault_has_its_reason(void **state)
{
	const struct {
		struct bytes received;
		const char *reason;
	} cases[] = {
		{TEXT(AEAD COOKIE END), "NTPv4"},
		{TEXT("\x80\x01\x00\x00" END), "NTPv4"},
		{TEXT("\x80\x01\x00\x02\x80\x00"), "NTPv4"},
		{TEXT(PROTOCOL COOKIE END), "AES-SIV"},
		{TEXT(PROTOCOL "\x80\x04\x00\x02\x00\x1e"), "AES-SIV"},
		{TEXT(PROTOCOL AEAD END), "no cookie"},
		{TEXT("\x00\x05\x00\x00"), "cookie is empty"},
		{TEXT("\x80\x02\x00\x02\x00\x01" END), "bad request"},
		{TEXT("\x80\x02\x00\x02\x00\x02" END), "internal error"},
		{TEXT("\x80\x03\x00\x02\x00\x00"), "warning"},
		{TEXT("\x92\x34\x00\x00"), "unknown critical"},
		{TEXT(PROTOCOL PROTOCOL), "malformed"},
		{TEXT(PROTOCOL AEAD COOKIE "\x80\x00\x00\x01?"), "malformed"},
		{TEXT("\x80\x06\x00\x03x\ny"), "NTP host"},
		{TEXT("\x80\x07\x00\x02\x00\x00"), "NTP port"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(parse(cases[i].received), NTSKE_FAILED);
		assert_non_null(strstr(why, cases[i].reason));
	}
}

static void a_response_has_a_limit(void **state)
{
	static const uint8_t endless[NTSKE_RESPONSE_BYTES] = {0x12, 0x34, 0xff,
							      0xff};

	(void)state;
	assert_int_equal(parse((struct bytes){endless, sizeof(endless)}),
			 NTSKE_FAILED);
	assert_non_null(strstr(why, "too long"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_request_offers_ntp_with_aes_siv),
		cmocka_unit_test(a_response_is_done_with_its_last_byte),
		cmocka_unit_test(each_fault_has_its_reason),
		cmocka_unit_test(a_response_has_a_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
