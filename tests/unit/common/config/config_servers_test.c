/* time_sync.servers: names, pools and NTS, as text and back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "common/config/config_servers.h"

static struct config_servers servers;
static char reason[CONFIG_SERVERS_REASON_BYTES];

static void each_kind_reads_back(void **state)
{
	static const char *const pairs[][2] = {
		{"192.0.2.1,2001:DB8::1",
		 "\"192.0.2.1:123 [2001:db8::1]:123\""},
		{"Ntp.Example.:123 nts:4460", "\"ntp.example. nts:4460\""},
		{"pool://0.pool.example:99", "\"pool://0.pool.example:99\""},
		{"a,poll=16,b, [::1]:5,poll=2min,,pool://c,poll=64s",
		 "\"a,poll=16s b [::1]:5,poll=120s pool://c,poll=64s\""},
		{"FE80:0::1%eth0.7 [fe80::1%2]:5,poll=4 169.254.7.1 fe80::2",
		 "\"[fe80::1%eth0.7]:123 [fe80::1%2]:5,poll=4s 169.254.7.1:123 "
		 "[fe80::2]:123\""},
		{"nts://a.example:4460 nts://[::1]:123 nts-pool://b",
		 "\"nts://a.example nts://[::1]:123 nts-pool://b\""},
	};
	char text[CONFIG_SERVERS_TEXT_BYTES];

	(void)state;
	for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++) {
		assert_true(
			config_servers_parse(pairs[i][0], &servers, reason));
		config_servers_format(&servers, text);
		assert_string_equal(text, pairs[i][1]);
	}
	assert_int_equal(servers.list[0].port, 4460);
	assert_true(servers.list[1].numeric && servers.list[1].nts);
	assert_true(servers.list[2].pool && !servers.list[2].numeric);
	assert_false(config_servers_are_mixed(&servers));
	assert_true(config_servers_parse("nts://a b", &servers, reason));
	assert_true(config_servers_are_mixed(&servers));
}

static void a_wrong_word_is_named(void **state)
{
	static const char *const pairs[][2] = {
		{"a 192.0.2.256", "192.0.2.256: must be a host name"},
		{"192.0.2", "must be a host name"},
		{"[a.example]:123", "must be a host name"},
		{"-a", "must be a host name"},
		{"nts://", "must be a host name"},
		{"nts://a/b", "must be a host name"},
		{"fe80::1%", "a zone is the name or number"},
		{"[fe80::1%]:123", "a zone is the name or number"},
		{"fe80::1%eth0:123", "[fe80::1%eth0]:123"},
		{"fe80::1%0123456789abcdef", "a zone is the name or number"},
		{"2001:db8::1%eth0", "only an address of fe80::/10"},
		{"169.254.7.1%eth0", "only an address of fe80::/10"},
		{"router%eth0", "only an address of fe80::/10"},
		{"[fe80::1]%eth0", "a zone is the name or number"},
		{"pool://fe80::1%eth0", "a pool needs a name"},
		{"ntp://a", "may begin with nts://"},
		{"a:65536", "the port must be"},
		{"pool://192.0.2.1", "a pool needs a name"},
		{"a b,poll=1s", "b,poll=1s: poll must be a duration from 2s"},
		{"a,poll=1025", "to 1024s"},
		{"a,poll=", "poll must be a duration"},
		{"a,poll=4,poll=8", "given twice"},
		{"a,minpoll=4", "the only option is poll="},
		{"a, poll=4", "without a space"},
		{"pool://a,poll=63s", "64s or more for a pool"},
		{"a b c d e f g h i", "more than eight"},
		{"nts://a nts://A:4460", "listed twice"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++) {
		assert_false(
			config_servers_parse(pairs[i][0], &servers, reason));
		assert_non_null(strstr(reason, pairs[i][1]));
	}
}

static void eight_servers_fit(void **state)
{
	(void)state;
	assert_true(config_servers_parse("a b c d e f g pool://h", &servers,
					 reason));
	assert_int_equal(servers.count, 8);
	assert_string_equal(servers.list[7].address, "h");
}

static void what_cannot_be_printed_is_refused(void **state)
{
	char text[CONFIG_PATH_MAX] = "192.0.2.1 ";

	(void)state;
	for (size_t i = strlen(text); i < sizeof(text) - 1; i++)
		text[i] = i % 8 == 0 ? '.' : 'a';
	assert_false(config_servers_parse(text, &servers, reason));
	assert_string_equal(reason, "too long");
	text[sizeof(text) - 5] = '\0';
	assert_true(config_servers_parse(text, &servers, reason));
}

static void only_the_first_nts_server_needs_a_restart(void **state)
{
	static struct config a, b;

	(void)state;
	a.time_sync.reference = b.time_sync.reference = CONFIG_REFERENCE_NTP;
	assert_true(config_servers_parse("192.0.2.1", &a.time_sync.servers,
					 reason));
	assert_true(
		config_servers_parse("pool://a", &b.time_sync.servers, reason));
	assert_null(config_reload_blocker(&a, &b));
	assert_true(
		config_servers_parse("nts://a", &b.time_sync.servers, reason));
	assert_non_null(strstr(config_reload_blocker(&a, &b), "NTS"));
	assert_null(config_reload_blocker(&b, &a));
	strcpy(a.time_sync.nts_ca, "/etc/ssl/certs");
	strcpy(b.time_sync.nts_ca, "/etc/ssl/certs");
	assert_null(config_reload_blocker(&a, &b));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(eight_servers_fit),
		cmocka_unit_test(each_kind_reads_back),
		cmocka_unit_test(a_wrong_word_is_named),
		cmocka_unit_test(what_cannot_be_printed_is_refused),
		cmocka_unit_test(only_the_first_nts_server_needs_a_restart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
