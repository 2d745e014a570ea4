/* Lookups in namespaces of the test's own, with its files and its name server.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/os/resolver.h"

static bool isolated;
static struct ev_loop *loop;
static struct resolver *resolver;
static ev_io name_server;
static struct resolver_answer got;
static int answer_count;

/* Replaced by a rename, as editors and DHCP clients do it. */
static void put_file(const char *path, const char *text)
{
	FILE *file = fopen("/etc/new", "w");

	assert_non_null(file);
	fputs(text, file);
	assert_int_equal(fclose(file), 0);
	assert_int_equal(rename("/etc/new", path), 0);
}

/* pool.test has 127.0.0.5, .6 and .5 again; no other name exists. */
static void on_question(struct ev_loop *unused, ev_io *io, int events)
{
	static const uint8_t pool[] = "\4pool\4test";
	uint8_t record[] = {0xc0, 12, 0, 1, 0,	 1, 0, 0,
			    0,	  0,  0, 4, 127, 0, 0, 0};
	uint8_t packet[512] = {0};
	struct sockaddr_in from;
	socklen_t from_bytes = sizeof(from);
	bool known, four;
	size_t end;

	(void)unused;
	(void)events;
	assert_true(recvfrom(io->fd, packet, 256, 0, (struct sockaddr *)&from,
			     &from_bytes) > 12);
	end = 12 + strlen((char *)packet + 12) + 5;
	known = memcmp(packet + 12, pool, sizeof(pool)) == 0;
	four = packet[end - 3] == 1;
	packet[2] = 0x81;
	packet[3] = known ? 0x80 : 0x83;
	packet[7] = known && four ? 3 : 0;
	packet[11] = 0;
	for (int i = 0; i < packet[7]; i++, end += sizeof(record)) {
		record[15] = (uint8_t)(5 + i % 2);
		memcpy(packet + end, record, sizeof(record));
	}
	assert_true(sendto(io->fd, packet, end, 0, (struct sockaddr *)&from,
			   from_bytes) > 0);
}

static int set_up(void **state)
{
	struct ifreq up = {.ifr_name = "lo", .ifr_flags = IFF_UP};
	struct sockaddr_in at = {.sin_family = AF_INET,
				 .sin_port = htons(53),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};
	int fd;

	(void)state;
	loop = ev_loop_new(EVFLAG_AUTO);
	resolver = resolver_new(loop);
	isolated = unshare(CLONE_NEWNS | CLONE_NEWNET) == 0 &&
		   mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) == 0 &&
		   mount("none", "/etc", "tmpfs", 0, NULL) == 0;
	if (!isolated)
		return 0;
	fd = socket(AF_INET, SOCK_DGRAM, 0);
	ev_io_init(&name_server, on_question, fd, EV_READ);
	ev_io_start(loop, &name_server);
	return ioctl(fd, SIOCSIFFLAGS, &up) ||
	       bind(fd, (struct sockaddr *)&at, sizeof(at));
}

static int tear_down(void **state)
{
	(void)state;
	resolver_free(resolver);
	ev_loop_destroy(loop);
	return 0;
}

static void begin(void)
{
	if (!isolated)
		skip();
	put_file("/etc/nsswitch.conf", "hosts: files dns\n");
	put_file("/etc/resolv.conf", "nameserver 127.0.0.2\n");
	put_file("/etc/hosts", "127.0.0.9 listed.test\n");
}

static void on_done(void *ctx, const struct resolver_answer *answer)
{
	(void)ctx;
	got = *answer;
	answer_count++;
}

/* The name server runs on the same loop: a lookup that blocks gets no answer.
 */
static void look_up(const char *host)
{
	answer_count = 0;
	assert_non_null(resolver_lookup(resolver, host, on_done, NULL));
	assert_int_equal(answer_count, 0);
	while (answer_count == 0)
		ev_run(loop, EVRUN_ONCE);
	assert_int_equal(answer_count, 1);
}

static void an_address_is_its_own_answer(void **state)
{
	(void)state;
	look_up("2001:DB8:0::1");
	assert_int_equal(got.count, 1);
	assert_string_equal(got.addresses[0], "2001:db8::1");
	look_up("::ffff:192.0.2.1");
	assert_string_equal(got.addresses[0], "192.0.2.1");
}

static void names_come_from_the_hosts_file_and_the_server(void **state)
{
	(void)state;
	begin();
	look_up("listed.test");
	assert_int_equal(got.count, 1);
	assert_string_equal(got.addresses[0], "127.0.0.9");
	look_up("pool.test");
	assert_int_equal(got.count, 2);
	assert_string_not_equal(got.addresses[0], got.addresses[1]);
	look_up("missing.test");
	assert_int_equal(got.count, 0);
	assert_string_equal(got.why, "no such name");
}

static void a_cancelled_lookup_calls_nobody(void **state)
{
	struct resolver *other = resolver_new(loop);

	(void)state;
	if (isolated) {
		begin();
		resolver_cancel(resolver_lookup(resolver, "listed.test",
						on_done, NULL));
		assert_non_null(
			resolver_lookup(other, "pool.test", on_done, NULL));
	}
	assert_non_null(resolver_lookup(other, "127.0.0.1", on_done, NULL));
	resolver_free(other);
	look_up("127.0.0.7");
	assert_string_equal(got.addresses[0], "127.0.0.7");
}

static void other_name_servers_are_followed(void **state)
{
	(void)state;
	begin();
	look_up("pool.test");
	put_file("/etc/resolv.conf", "nameserver 127.0.0.3\n");
	look_up("pool.test");
	assert_int_equal(got.count, 0);
	put_file("/etc/resolv.conf", "nameserver 127.0.0.2\n");
	look_up("pool.test");
	assert_int_equal(got.count, 2);
}

/* The last test: the sandbox stays. */
static void name_servers_outlast_a_file_that_is_out_of_reach(void **state)
{
	struct confine_path paths[RESOLVER_FILES + 1] = {{.path = NULL}};

	(void)state;
	begin();
	look_up("pool.test");
	put_file("/etc/resolv.conf", "nameserver 127.0.0.3\n");
	resolver_files(paths);
	paths[1].path = paths[2].path = "/etc/hosts"; /* as if it came later */
	assert_int_equal(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
	confine_files(paths);
	if (strstr(confine_text(), "landlock") == NULL)
		skip();
	look_up("pool.test");
	assert_int_equal(got.count, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_address_is_its_own_answer),
		cmocka_unit_test(names_come_from_the_hosts_file_and_the_server),
		cmocka_unit_test(a_cancelled_lookup_calls_nobody),
		cmocka_unit_test(other_name_servers_are_followed),
		cmocka_unit_test(
			name_servers_outlast_a_file_that_is_out_of_reach),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
