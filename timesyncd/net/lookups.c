/* The follower sends names as datagrams. The child answers each change of its
 * table as a supervisor does, with HANDOUT_NAMES. */
#include "timesyncd/net/lookups.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/helper.h"
#include "common/os/log.h"
#include "common/config/names.h"
#include "proto/handout.h"

static struct helper helper = {.fd = -1};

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
	if (handout_send(helper.fd, &handout, fd) == RFS_ERR_OK)
		*told = names_generation();
	close(fd);
}

static void on_turn(struct ev_loop *loop, ev_prepare *prepare, int events)
{
	(void)loop;
	(void)events;
	tell_changes(prepare->data);
}

static int serve(const void *ctx)
{
	struct ev_loop *loop = ev_loop_new(EVFLAG_NOENV);
	uint64_t told = names_generation();
	ev_prepare turn;
	ev_io asked;

	(void)ctx;
	if (loop == NULL)
		return EXIT_FAILURE;
	ev_io_init(&asked, on_asked, helper.fd, EV_READ);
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
	(void)send(helper.fd, host, strlen(host), MSG_NOSIGNAL);
}

enum rfs_err lookups_start(void)
{
	if (!helper_start(&helper, "raftfs-lookups",
			  SOCK_SEQPACKET | SOCK_NONBLOCK, serve, NULL)) {
		log_errno("start the process that resolves host names");
		return RFS_ERR_IO;
	}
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

	ev_io_init(&told, on_told, helper.fd, EV_READ);
	ev_io_start(loop, &told);
}
