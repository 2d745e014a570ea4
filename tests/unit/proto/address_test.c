/* Addresses from text, and connections to unix sockets. */
#include <errno.h>
#include <stdarg.h>
#include <stddef.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "proto/address.h"

static void both_families_are_parsed_and_names_are_not(void **state)
{
	struct sockaddr_storage where;
	socklen_t bytes;

	(void)state;
	assert_true(address_parse("192.0.2.1", 7101, &where, &bytes));
	assert_int_equal(where.ss_family, AF_INET);
	assert_true(address_parse("2001:db8::1", 7101, &where, &bytes));
	assert_int_equal(where.ss_family, AF_INET6);
	assert_false(address_parse("localhost", 7101, &where, &bytes));
}

static void assert_split(const char *text, const char *host, uint16_t port)
{
	char got[16];
	uint16_t got_port;

	assert_true(address_split(text, 7102, got, sizeof(got), &got_port));
	assert_string_equal(got, host);
	assert_int_equal(got_port, port);
}

static void hosts_are_split_from_their_ports(void **state)
{
	static const char *const wrong[] = {
		"",	      ":1",	  "n1:",
		"n1:0",	      "n1:65536", "n1:1x",
		"[::1",	      "[n1]:1",	  "[::1]1",
		"-n1",	      "a..b",	  "a b",
		"10.0.0.256", "n1:1:2:3", "longer.than.it.fits",
	};
	char host[16];
	uint16_t port;

	(void)state;
	assert_split("N1.Example", "n1.example", 7102);
	assert_split("n1:80", "n1", 80);
	assert_split("192.0.2.1:65535", "192.0.2.1", 65535);
	assert_split("2001:DB8:0::1", "2001:db8::1", 7102);
	assert_split("[::1]", "::1", 7102);
	assert_split("[::1]:80", "::1", 80);
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		assert_false(
			address_split(wrong[i], 1, host, sizeof(host), &port));
}

static void a_path_that_does_not_fit_is_refused(void **state)
{
	struct sockaddr_un where;
	char path[sizeof(where.sun_path) + 1];

	(void)state;
	memset(path, 'a', sizeof(path));
	path[sizeof(path) - 1] = '\0';
	assert_false(address_unix(path, &where));
	assert_int_equal(errno, ENAMETOOLONG);
	path[sizeof(path) - 2] = '\0';
	assert_true(address_unix(path, &where));
	assert_string_equal(where.sun_path, path);
}

static void a_socket_that_nobody_serves_is_an_error(void **state)
{
	char dir[] = "/tmp/raftfs-address.XXXXXX";
	char path[64] = "";

	(void)state;
	assert_non_null(mkdtemp(dir));
	strcat(strcpy(path, dir), "/socket");
	assert_int_equal(address_connect(path), -1);
	assert_int_equal(errno, ENOENT);
	rmdir(dir);
}

static void only_the_named_congestion_control_is_replaced(void **state)
{
	struct sockaddr_storage where;
	char name[16] = "";
	socklen_t bytes = sizeof(where), name_bytes = sizeof(name) - 1;
	const int listener = address_listen("127.0.0.1", 0);
	bool is_swapped = false;

	(void)state;
	assert_int_equal(getsockname(listener, (void *)&where, &bytes), 0);
	assert_int_equal(getsockopt(listener, IPPROTO_TCP, TCP_CONGESTION, name,
				    &name_bytes),
			 0);
	if (name_bytes <= sizeof(int)) /* qemu-user knows only integers */
		skip();
	/* On a busy host, one handshake may look like a long path. */
	for (int i = 0; i < 10 && !is_swapped; i++) {
		const int fd = socket(AF_INET, SOCK_STREAM, 0);

		assert_false(address_swap_congestion(fd, name, "reno"));
		assert_int_equal(connect(fd, (void *)&where, bytes), 0);
		assert_false(address_swap_congestion(fd, "other", "reno"));
		is_swapped = address_swap_congestion(fd, name, "reno");
		assert_true(!is_swapped ||
			    address_swap_congestion(fd, "reno", name));
		close(fd);
	}
	assert_true(is_swapped);
	close(listener);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_named_congestion_control_is_replaced),
		cmocka_unit_test(both_families_are_parsed_and_names_are_not),
		cmocka_unit_test(hosts_are_split_from_their_ports),
		cmocka_unit_test(a_path_that_does_not_fit_is_refused),
		cmocka_unit_test(a_socket_that_nobody_serves_is_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
