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
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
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

static size_t question_end(const uint8_t *packet)
{
	return 12 + strlen((const char *)packet + 12) + 5;
}

/* Turns a question into its answer, and returns the length. pool.test has
 * 127.0.0.5, .6 and .5 again. So has long.test, but only by TCP. No other name
 * exists. */
static size_t make_answer(uint8_t *packet, bool by_tcp)
{
	uint8_t record[] = {0xc0, 12, 0, 1, 0,	 1, 0, 0,
			    0,	  0,  0, 4, 127, 0, 0, 0};
	const char *name = (const char *)packet + 12;
	const bool is_long = strcmp(name, "\4long\4test") == 0;
	const bool known = is_long || strcmp(name, "\4pool\4test") == 0;
	const bool truncated = is_long && !by_tcp;
	size_t end = question_end(packet);

	packet[2] = truncated ? 0x83 : 0x81;
	packet[3] = known ? 0x80 : 0x83;
	packet[7] = known && !truncated && packet[end - 3] == 1 ? 3 : 0;
	packet[11] = 0;
	for (int i = 0; i < packet[7]; i++, end += sizeof(record)) {
		record[15] = (uint8_t)(5 + i % 2);
		memcpy(packet + end, record, sizeof(record));
	}
	return end;
}

static void on_question(struct ev_loop *unused, ev_io *io, int events)
{
	uint8_t packet[512] = {0};
	struct sockaddr_in from;
	socklen_t from_bytes = sizeof(from);

	(void)unused;
	(void)events;
	assert_true(recvfrom(io->fd, packet, 256, 0, (struct sockaddr *)&from,
			     &from_bytes) > 12);
	assert_true(sendto(io->fd, packet, make_answer(packet, false), 0,
			   (struct sockaddr *)&from, from_bytes) > 0);
}

static void on_stream(struct ev_loop *unused, ev_io *io, int events)
{
	uint8_t packet[512] = {0};

	(void)unused;
	(void)events;
	if (recv(io->fd, packet, 2, MSG_WAITALL) != 2) {
		ev_io_stop(loop, io);
		close(io->fd);
		return;
	}
	assert_int_equal(recv(io->fd, packet + 2, packet[1], MSG_WAITALL),
			 packet[1]);
	packet[1] = (uint8_t)make_answer(packet + 2, true);
	(void)send(io->fd, packet, 2u + packet[1], MSG_NOSIGNAL);
}

static void on_connection(struct ev_loop *unused, ev_io *io, int events)
{
	static ev_io streams[16];
	static size_t count;

	(void)unused;
	(void)events;
	assert_true(count < 16);
	ev_io *stream = &streams[count++];
	const int fd = accept(io->fd, NULL, NULL);

	ev_io_init(stream, on_stream, fd, EV_READ);
	ev_io_start(loop, stream);
}

static int set_up(void **state)
{
	static ev_io listener;
	struct ifreq up = {.ifr_name = "lo", .ifr_flags = IFF_UP};
	struct sockaddr_in at = {.sin_family = AF_INET,
				 .sin_port = htons(53),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};

	(void)state;
	loop = ev_loop_new(EVFLAG_AUTO);
	resolver = resolver_new(loop);
	isolated = unshare(CLONE_NEWNS | CLONE_NEWNET) == 0 &&
		   mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) == 0 &&
		   mount("none", "/etc", "tmpfs", 0, NULL) == 0;
	if (!isolated)
		return 0;
	const int fd = socket(AF_INET, SOCK_DGRAM, 0);
	const int tcp_fd = socket(AF_INET, SOCK_STREAM, 0);

	ev_io_init(&name_server, on_question, fd, EV_READ);
	ev_io_start(loop, &name_server);
	ev_io_init(&listener, on_connection, tcp_fd, EV_READ);
	ev_io_start(loop, &listener);
	return ioctl(fd, SIOCSIFFLAGS, &up) ||
	       bind(fd, (struct sockaddr *)&at, sizeof(at)) ||
	       bind(tcp_fd, (struct sockaddr *)&at, sizeof(at)) ||
	       listen(tcp_fd, 4);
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

static void a_truncated_answer_is_fetched_by_tcp(void **state)
{
	(void)state;
	begin();
	look_up("long.test");
	assert_int_equal(got.count, 2);
}

/* The last two tests: the helper stays. */
static void the_confined_helper_follows_renames_and_uses_tcp(void **state)
{
	(void)state;
	begin();
	put_file("/etc/resolv.conf", "nameserver 127.0.0.3\n");
	assert_int_equal(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
	resolver_start_helper();
	look_up("pool.test");
	assert_int_equal(got.count, 0);
	put_file("/etc/resolv.conf", "nameserver 127.0.0.2\n");
	look_up("long.test");
	assert_int_equal(got.count, 2);
	put_file("/etc/hosts", "127.0.0.8 listed.test\n");
	look_up("listed.test");
	assert_string_equal(got.addresses[0], "127.0.0.8");
	look_up("missing.test");
	assert_string_equal(got.why, "no such name");
}

static void a_dead_helper_is_named(void **state)
{
	char text[32] = "";

	(void)state;
	begin();
	FILE *children = fopen("/proc/thread-self/children", "r");

	assert_non_null(children);
	assert_non_null(fgets(text, sizeof(text), children));
	fclose(children);
	const pid_t child = (pid_t)strtol(text, NULL, 10);

	assert_true(child > 1);
	assert_int_equal(kill(child, SIGKILL), 0);
	look_up("pool.test");
	assert_non_null(strstr(got.why, "raftfs-resolver"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_address_is_its_own_answer),
		cmocka_unit_test(names_come_from_the_hosts_file_and_the_server),
		cmocka_unit_test(a_cancelled_lookup_calls_nobody),
		cmocka_unit_test(other_name_servers_are_followed),
		cmocka_unit_test(a_truncated_answer_is_fetched_by_tcp),
		cmocka_unit_test(
			the_confined_helper_follows_renames_and_uses_tcp),
		cmocka_unit_test(a_dead_helper_is_named),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
