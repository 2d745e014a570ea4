/* The monitor's port, and the names it answers to. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "services/monitor/site.h"

static struct config config;

static int set_up(void **state)
{
	(void)state;
	config = (struct config){
		.nodes = {{"n1", 1, "127.0.0.1", 7101, 7102, 7103, {0}},
			  {"n2", 2, "127.0.0.1", 7111, 7112, 7113, {0}}},
		.node_count = 2,
		.grpc = {.address = "127.0.0.1", .port = 7447},
		.metrics.address = "127.0.0.1",
	};
	return 0;
}

static void nodes_of_one_host_get_different_ports(void **state)
{
	(void)state;
	assert_int_equal(site_of(&config).port, 7103);
	config.self_index = 1;
	assert_int_equal(site_of(&config).port, 7113);
}

static void the_url_has_the_configured_address_and_port(void **state)
{
	(void)state;
	config.metrics.port = 80;
	strcpy(config.metrics.address, "::1");
	struct site site = site_of(&config);

	assert_string_equal(site.url, "http://[::1]:80/");
}

static const char *conflict(const char *address, uint16_t port)
{
	struct site site = {.port = port};

	strncpy(site.address, address, sizeof(site.address) - 1);
	return site_conflict(&site, &config);
}

static void ports_of_all_daemons_are_left_to_them(void **state)
{
	(void)state;
	assert_null(conflict("127.0.0.1", 7103));
	assert_null(conflict("127.0.0.2", 7101));
	assert_string_equal(conflict("127.0.0.1", 7111), "raftd needs it");
	assert_string_equal(conflict("0.0.0.0", 7102), "storaged needs it");
	assert_string_equal(conflict("::", 7447), "raftfs-grpc needs it");
}

static void on_loopback_no_name_from_dns_is_accepted(void **state)
{
	const struct site sites[] = {{.address = "127.0.0.9"},
				     {.address = "::1"}};
	const struct site public = {.address = "0.0.0.0"};

	(void)state;
	for (const struct site *site = sites; site < sites + 2; site++) {
		assert_true(site_accepts_host(site, NULL));
		assert_true(site_accepts_host(site, "LocalHost:8080"));
		assert_true(site_accepts_host(site, "127.0.0.1"));
		assert_true(site_accepts_host(site, "[::1]:7103"));
		assert_false(site_accepts_host(site, ""));
		assert_false(site_accepts_host(site, "["));
		assert_false(site_accepts_host(site, "localhost.example:7103"));
		assert_false(site_accepts_host(site, "127.0.0.1.example"));
	}
	assert_true(site_accepts_host(&public, "n1.example"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(nodes_of_one_host_get_different_ports,
				       set_up),
		cmocka_unit_test_setup(
			the_url_has_the_configured_address_and_port, set_up),
		cmocka_unit_test_setup(ports_of_all_daemons_are_left_to_them,
				       set_up),
		cmocka_unit_test(on_loopback_no_name_from_dns_is_accepted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
