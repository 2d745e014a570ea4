/* The table of names, filled from a hosts file in namespaces of the test's own.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/config/names.h"
#include "common/config/ports.h"

static bool isolated;
static struct config config;

static int set_up(void **state)
{
	struct ifreq up = {.ifr_name = "lo", .ifr_flags = IFF_UP};
	int fd, failed;

	(void)state;
	isolated = unshare(CLONE_NEWNS | CLONE_NEWNET) == 0 &&
		   mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) == 0 &&
		   mount("none", "/etc", "tmpfs", 0, NULL) == 0;
	if (!isolated)
		return 0;
	fd = socket(AF_INET, SOCK_DGRAM, 0);
	failed = ioctl(fd, SIOCSIFFLAGS, &up);
	close(fd);
	return failed;
}

static void write_hosts(const char *text)
{
	FILE *file;

	if (!isolated)
		skip();
	file = fopen("/etc/hosts", "w");
	assert_non_null(file);
	fputs(text, file);
	assert_int_equal(fclose(file), 0);
}

/* This node and a peer, with the same ports. */
static void resolve(const char *self, const char *peer)
{
	config.node_count = 2;
	for (uint32_t i = 0; i < 2; i++) {
		config.nodes[i] = (struct config_node){
			.name = {(char)('a' + i)},
			.id = i + 1,
			.raft_port = CONFIG_RAFT_PORT,
			.key = {(uint8_t)i},
		};
		strcpy(config.nodes[i].address, i == 0 ? self : peer);
	}
	names_await(&config);
	ports_choose_listen(&config);
}

static void look_up_again(const char *host)
{
	struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);

	names_serve(loop, NULL, NULL);
	names_ask(host);
	ev_run(loop, 0);
	names_stop();
	ev_loop_destroy(loop);
}

static void an_address_is_its_own_answer(void **state)
{
	char picked[NAMES_ADDRESS_BYTES] = "";

	(void)state;
	assert_true(names_pick("192.0.2.1", true, picked));
	assert_string_equal(picked, "192.0.2.1");
	assert_null(names_address("192.0.2.1", 1));
	assert_null(names_fault("192.0.2.1"));
	assert_string_equal(names_listen("192.0.2.1"), "192.0.2.1");
}

static void addresses_take_turns_only_after_failures(void **state)
{
	char picked[NAMES_ADDRESS_BYTES] = "", first[NAMES_ADDRESS_BYTES];

	(void)state;
	write_hosts("127.0.0.5 two.test\n::1 two.test\n");
	assert_false(names_pick("two.test", false, picked));
	resolve("127.0.0.1", "two.test");
	assert_true(names_pick("two.test", false, picked));
	strcpy(first, picked);
	assert_true(names_pick("two.test", false, picked));
	assert_string_equal(picked, first);
	assert_true(names_pick("two.test", true, picked));
	assert_string_not_equal(picked, first);
	assert_true(names_pick("two.test", true, picked));
	assert_string_equal(picked, first);
}

static void a_name_keeps_its_address_until_it_has_another(void **state)
{
	char picked[NAMES_ADDRESS_BYTES] = "";

	(void)state;
	write_hosts("127.0.0.5 moves.test\n");
	look_up_again("moves.test");
	write_hosts("");
	look_up_again("moves.test");
	assert_non_null(names_fault("moves.test"));
	assert_true(names_pick("moves.test", true, picked));
	assert_string_equal(picked, "127.0.0.5");
	write_hosts("127.0.0.6 moves.test\n");
	look_up_again("moves.test");
	assert_null(names_fault("moves.test"));
	assert_true(names_pick("moves.test", false, picked));
	assert_string_equal(picked, "127.0.0.6");
}

static void only_localhost_and_neighbours_listen_at_one_address(void **state)
{
	const char *every = names_listen("unknown.test");

	(void)state;
	write_hosts(
		"127.0.1.1 debian.test\n192.0.2.2 far.test\n"
		"127.0.0.1 localhost\n127.0.0.2 a.test\n127.0.0.3 b.test\n");
	assert_true(strcmp(every, "::") == 0 || strcmp(every, "0.0.0.0") == 0);
	resolve("debian.test", "far.test");
	assert_string_equal(names_listen("debian.test"), every);
	resolve("localhost", "far.test");
	assert_string_equal(names_listen("localhost"), "127.0.0.1");
	resolve("a.test", "b.test");
	assert_string_equal(names_listen("a.test"), "127.0.0.2");
	config.nodes[config.node_count++] =
		(struct config_node){.id = 3, .address = "far.test"};
	assert_true(ports_choose_listen(&config));
	assert_string_equal(names_listen("a.test"), every);
}

static void a_damaged_copy_of_the_table_is_refused(void **state)
{
	int fd;

	(void)state;
	write_hosts("127.0.0.7 copied.test\n");
	look_up_again("copied.test");
	fd = names_export();
	write_hosts("127.0.0.8 copied.test\n");
	look_up_again("copied.test");
	names_import(fd);
	assert_string_equal(names_address("copied.test", 0), "127.0.0.7");
	assert_int_equal(ftruncate(fd, 100), 0);
	names_import(fd);
	assert_null(names_address("copied.test", 0));
	close(fd);
}

static void a_full_table_drops_an_old_name(void **state)
{
	char host[32];

	(void)state;
	write_hosts("127.0.0.9 last.test\n");
	for (int i = 0; i < 300; i++) {
		snprintf(host, sizeof(host), "n%d.test", i);
		look_up_again(host);
	}
	look_up_again("last.test");
	assert_string_equal(names_address("last.test", 0), "127.0.0.9");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_address_is_its_own_answer),
		cmocka_unit_test(addresses_take_turns_only_after_failures),
		cmocka_unit_test(a_name_keeps_its_address_until_it_has_another),
		cmocka_unit_test(
			only_localhost_and_neighbours_listen_at_one_address),
		cmocka_unit_test(a_damaged_copy_of_the_table_is_refused),
		cmocka_unit_test(a_full_table_drops_an_old_name),
	};

	log_set_level(LOG_LEVEL_ERROR);
	return cmocka_run_group_tests(tests, set_up, NULL);
}
