/* Listening sockets: accept until there is nothing to accept. */
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/os/log.h"
#include "proto/address.h"
#include "proto/conn.h"

struct listener {
	struct ev_loop *loop;
	struct ev_io io;
	char path[108]; /* unix: removed at the end; else empty */
	void (*accepted)(void *ctx, int fd);
	void *ctx;
};

static void on_connection(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct listener *listener = w->data;

	(void)loop;
	(void)revents;
	for (;;) {
		int fd = accept4(w->fd, NULL, NULL,
				 SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd >= 0)
			listener->accepted(listener->ctx, fd);
		else if (errno != EINTR && errno != ECONNABORTED)
			return;
	}
}

static struct listener *listen_on(struct ev_loop *loop, int fd,
				  void (*accepted)(void *ctx, int fd),
				  void *ctx)
{
	struct listener *listener = calloc(1, sizeof(*listener));

	if (!listener) {
		free(listener);
		close(fd);
		return NULL;
	}
	listener->loop = loop;
	listener->accepted = accepted;
	listener->ctx = ctx;
	ev_io_init(&listener->io, on_connection, fd, EV_READ);
	listener->io.data = listener;
	ev_io_start(loop, &listener->io);
	return listener;
}

struct listener *listener_tcp(struct ev_loop *loop, const char *address,
			      uint16_t port,
			      void (*accepted)(void *ctx, int fd), void *ctx)
{
	int fd = address_listen(address, port);

	if (fd < 0) {
		log_errno("listen on %s port %u", address, port);
		return NULL;
	}
	return listen_on(loop, fd, accepted, ctx);
}

/* A socket file that nobody answers is left over from a killed process. */
static void remove_stale(const char *path, const struct sockaddr_un *where)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return;
	if (connect(fd, (const struct sockaddr *)where, sizeof(*where)) != 0 &&
	    errno == ECONNREFUSED)
		unlink(path);
	close(fd);
}

struct listener *listener_unix(struct ev_loop *loop, const char *path,
			       unsigned int mode,
			       void (*accepted)(void *ctx, int fd), void *ctx)
{
	struct sockaddr_un where;
	struct listener *listener;
	int fd = -1;

	if (!address_unix(path, &where))
		goto refused;
	remove_stale(path, &where);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 ||
	    bind(fd, (struct sockaddr *)&where, sizeof(where)) != 0 ||
	    chmod(path, mode) != 0 || listen(fd, ADDRESS_BACKLOG) != 0)
		goto refused;
	listener = listen_on(loop, fd, accepted, ctx);
	if (listener)
		strcpy(listener->path, path);
	return listener;

refused:
	log_errno("listen on %s", path);
	if (fd >= 0)
		close(fd);
	return NULL;
}

void listener_free(struct listener *listener)
{
	if (!listener)
		return;
	ev_io_stop(listener->loop, &listener->io);
	close(listener->io.fd);
	if (listener->path[0])
		unlink(listener->path);
	free(listener);
}
