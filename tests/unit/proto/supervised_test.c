/* A daemon's end of the supervisor's channel: what comes before START, reloads,
 * and the end of the supervisor. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/keys.h"
#include "common/os/log.h"
#include "proto/supervised.h"

#define CONF(options)                                                          \
	"self = n1\ncluster { id = test }\nnode n1 {\n id = 1\n"               \
	" address = 127.0.0.1\n raft_port = 7101\n storage_port = 7102\n"      \
	" time_port = 7103\n"                                                  \
	" key = \"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAE=\"\n}\n" options

struct daemon {
	int supervisor_fd;
	struct supervised supervised;
	struct config config;
	struct ev_loop *loop;
	uint32_t reloads, pages, links, left;
	int link_fd;
};

static void hand(struct daemon *d, enum handout_kind kind, const char *text)
{
	const struct handout handout = {.kind = (uint32_t)kind};
	int fd = -1;

	if (text != NULL) {
		fd = memfd_create("handout", MFD_CLOEXEC);
		assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	}
	assert_int_equal(handout_send(d->supervisor_fd, &handout, fd),
			 RFS_ERR_OK);
	if (fd >= 0)
		close(fd);
}

static void reloaded(void *ctx, const struct config *fresh)
{
	struct daemon *d = ctx;

	d->reloads++;
	d->config = *fresh;
}

static bool handed(void *ctx, const struct handout *handout, int fd)
{
	struct daemon *d = ctx;

	d->pages += handout->kind == HANDOUT_CLOCK_READER;
	if (handout->kind != HANDOUT_LINK)
		return false;
	d->links++;
	d->link_fd = fd;
	return true;
}

static void left(void *ctx)
{
	((struct daemon *)ctx)->left++;
}

static const struct supervised_events events = {
	.reloaded = reloaded,
	.handed = handed,
	.left = left,
};

/* The channel is always HANDOUT_FD. */
static struct daemon *connect_daemon(void)
{
	static struct daemon d;
	int pair[2];

	d = (struct daemon){.link_fd = -1};
	assert_int_equal(
		socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair), 0);
	d.supervisor_fd = fcntl(pair[0], F_DUPFD_CLOEXEC, 10);
	assert_int_equal(dup2(pair[1], HANDOUT_FD), HANDOUT_FD);
	if (pair[1] != HANDOUT_FD)
		close(pair[1]);
	if (pair[0] != HANDOUT_FD)
		close(pair[0]);
	assert_true(supervised_is());
	d.loop = ev_loop_new(EVFLAG_AUTO);
	return &d;
}

static void start(struct daemon *d)
{
	assert_int_equal(supervised_begin(&d->supervised, &d->config),
			 RFS_ERR_OK);
	supervised_attend(&d->supervised, &events, d);
	supervised_watch(&d->supervised, d->loop);
}

static void what_came_before_start_is_given_in_order(void **state)
{
	struct daemon *d = connect_daemon();

	(void)state;
	hand(d, HANDOUT_CONFIG, CONF(""));
	hand(d, HANDOUT_CLOCK_READER, "page");
	hand(d, HANDOUT_LINK, "link");
	hand(d, HANDOUT_START, NULL);
	start(d);
	assert_string_equal(d->config.self, "n1");
	assert_int_equal(d->pages, 1);
	assert_int_equal(d->links, 1);
	assert_int_equal(fcntl(d->link_fd, F_GETFD), FD_CLOEXEC); /* ours */
	assert_int_equal(d->reloads, 0);
	close(d->link_fd);
	close(d->supervisor_fd);
	ev_run(d->loop, EVRUN_NOWAIT);
	assert_int_equal(d->left, 1);
	ev_loop_destroy(d->loop);
}

static void without_a_configuration_no_daemon_starts(void **state)
{
	struct daemon *d = connect_daemon();

	(void)state;
	hand(d, HANDOUT_START, NULL);
	assert_int_equal(supervised_begin(&d->supervised, &d->config),
			 RFS_ERR_INVALID);
	close(d->supervisor_fd);
	ev_loop_destroy(d->loop);
}

/* Whether a line of that level reaches the log, which is stderr. */
static bool is_logged(enum log_level level)
{
	char text[256] = "";
	int kept = dup(STDERR_FILENO);
	int fd = memfd_create("log", MFD_CLOEXEC);

	dup2(fd, STDERR_FILENO);
	log_line(level, "supervised_test %d", (int)level);
	dup2(kept, STDERR_FILENO);
	close(kept);
	assert_true(pread(fd, text, sizeof(text) - 1, 0) >= 0);
	close(fd);
	return strstr(text, "supervised_test") != NULL;
}

static void a_reloaded_log_level_always_applies(void **state)
{
	struct daemon *d = connect_daemon();

	(void)state;
	hand(d, HANDOUT_CONFIG, CONF(""));
	hand(d, HANDOUT_START, NULL);
	start(d);
	assert_false(is_logged(LOG_LEVEL_DEBUG));
	hand(d, HANDOUT_CONFIG, CONF("log { level = debug }"));
	ev_run(d->loop, EVRUN_NOWAIT);
	assert_int_equal(d->reloads, 1);
	assert_true(is_logged(LOG_LEVEL_DEBUG));
	/* Another option has to wait for the next start; the level has not. */
	hand(d, HANDOUT_CONFIG, CONF("log { level = warn }\ndata_dir = /x"));
	ev_run(d->loop, EVRUN_NOWAIT);
	assert_int_equal(d->reloads, 1);
	assert_false(is_logged(LOG_LEVEL_NOTICE));
	close(d->supervisor_fd);
	ev_loop_destroy(d->loop);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_came_before_start_is_given_in_order),
		cmocka_unit_test(without_a_configuration_no_daemon_starts),
		cmocka_unit_test(a_reloaded_log_level_always_applies),
	};

	keys_init();
	log_init("supervised_test", NULL);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
