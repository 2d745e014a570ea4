/* The follower sends names as datagrams. The child answers each change of its
 * table as a supervisor does, with HANDOUT_NAMES. */
#include "timesyncd/net/lookups.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/config/names.h"
#include "proto/handout.h"

static int channel_fd = -1;

/* -- the child ------------------------------------------------------------- */

static void on_asked(struct ev_loop *loop, ev_io *io, int events)
{
	char host[HOST_BYTES] = "";
	ssize_t bytes = recv(io->fd, host, sizeof(host) - 1, 0);

	(void)events;
	if (bytes > 0)
		names_ask(host);
	else if (bytes == 0 || errno != EAGAIN)
		ev_break(loop, EVBREAK_ALL);
}

static void tell_changes(uint64_t *told)
{
	const struct handout handout = {.kind = HANDOUT_NAMES};
	int fd = *told != names_generation() ? names_export() : -1;

	if (fd < 0)
		return;
	if (handout_send(channel_fd, &handout, fd) == RFS_ERR_OK)
		*told = names_generation();
	close(fd);
}

static void on_turn(struct ev_loop *loop, ev_prepare *prepare, int events)
{
	(void)loop;
	(void)events;
	tell_changes(prepare->data);
}

static int serve(void)
{
	struct ev_loop *loop = ev_loop_new(EVFLAG_NOENV);
	uint64_t told = names_generation();
	ev_prepare turn;
	ev_io asked;

	if (loop == NULL)
		return EXIT_FAILURE;
	prctl(PR_SET_NAME, "raftfs-lookups");
	signal(SIGHUP, SIG_IGN);
	ev_io_init(&asked, on_asked, channel_fd, EV_READ);
	ev_io_start(loop, &asked);
	ev_prepare_init(&turn, on_turn);
	turn.data = &told;
	ev_prepare_start(loop, &turn);
	names_serve(loop, NULL, NULL);
	resolver_confine();
	ev_run(loop, 0);
	return EXIT_SUCCESS;
}

/* -- the follower ---------------------------------------------------------- */

/* A lost question is repeated after the next failure. */
static void ask_child(const char *host)
{
	(void)send(channel_fd, host, strlen(host), MSG_NOSIGNAL);
}

enum rfs_err lookups_start(void)
{
	int ends[2];
	pid_t child;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK,
		       0, ends) != 0 ||
	    (child = fork()) < 0) {
		log_errno("start the process that resolves host names");
		return RFS_ERR_IO;
	}
	channel_fd = ends[child == 0];
	close(ends[child != 0]);
	if (child == 0)
		_exit(serve());
	names_ask_by(ask_child);
	return RFS_ERR_OK;
}

static void on_told(struct ev_loop *loop, ev_io *io, int events)
{
	struct handout handout;
	int fd;
	enum rfs_err err = handout_receive(io->fd, &handout, &fd);

	(void)events;
	if (err == RFS_ERR_CLOSED) {
		log_warn("raftfs-lookups has ended: host names keep their "
			 "addresses until this daemon is restarted");
		ev_io_stop(loop, io);
	} else if (err == RFS_ERR_OK && fd >= 0) {
		names_import(fd);
		close(fd);
	}
}

void lookups_watch(struct ev_loop *loop)
{
	static ev_io told;

	ev_io_init(&told, on_told, channel_fd, EV_READ);
	ev_io_start(loop, &told);
}
