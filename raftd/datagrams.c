/* Binds raftd's UDP socket, and reads it with the kernel's time stamps. */
#include "raftd/datagrams.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/config/names.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/address.h"

#define READS_A_TURN 16 /* libev calls again for the rest */

struct datagrams {
	struct ev_loop *ev;
	datagrams_read *read;
	void *ctx;
	ev_io io;
};

static int64_t arrival_wall_ns(struct msghdr *message)
{
	struct cmsghdr *header = CMSG_FIRSTHDR(message);
	struct timespec at;

	if (header == NULL || header->cmsg_type != SCM_TIMESTAMPNS ||
	    header->cmsg_len != CMSG_LEN(sizeof(at)))
		return clock_wall_ns();
	memcpy(&at, CMSG_DATA(header), sizeof(at));
	return at.tv_sec * NS_PER_SEC + at.tv_nsec;
}

static void on_readable(struct ev_loop *ev, ev_io *io, int revents)
{
	struct datagrams *datagrams = io->data;
	uint8_t image[DATAGRAMS_FRONT_BYTES];
	_Alignas(
		struct cmsghdr) char stamp[CMSG_SPACE(sizeof(struct timespec))];

	(void)ev;
	(void)revents;
	for (unsigned int i = 0; i < READS_A_TURN; i++) {
		struct msghdr message = {
			.msg_iov = &(struct iovec){image, sizeof(image)},
			.msg_iovlen = 1,
			.msg_control = stamp,
			.msg_controllen = sizeof(stamp),
		};
		const ssize_t bytes = recvmsg(io->fd, &message, 0);

		if (bytes < 0)
			return;
		datagrams->read(datagrams->ctx, image, (size_t)bytes,
				arrival_wall_ns(&message));
	}
}

static int open_socket(const struct config_node *self)
{
	const int on = 1, buffer_bytes = MIB; /* for the trains of all peers */
	struct sockaddr_storage where;
	socklen_t bytes;
	int fd;

	if (!address_parse(names_listen(self->address), self->raft_port, &where,
			   &bytes)) {
		log_error("peers: bad address %s", self->address);
		return -1;
	}
	fd = socket(where.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
		    0);
	if (fd < 0 || address_bind(fd, &where, bytes) != 0) {
		log_errno("peers: UDP port %u of %s", self->raft_port,
			  self->address);
		if (fd >= 0)
			close(fd);
		return -1;
	}
	(void)setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof(on));
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof(int));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(int));
	return fd;
}

struct datagrams *datagrams_new(struct ev_loop *ev,
				const struct config_node *self,
				datagrams_read *read, void *ctx)
{
	struct datagrams *datagrams = malloc(sizeof(*datagrams));
	const int fd = datagrams != NULL ? open_socket(self) : -1;

	if (fd < 0) {
		free(datagrams);
		return NULL;
	}
	*datagrams = (struct datagrams){.ev = ev, .read = read, .ctx = ctx};
	ev_io_init(&datagrams->io, on_readable, fd, EV_READ);
	datagrams->io.data = datagrams;
	ev_io_start(ev, &datagrams->io);
	return datagrams;
}

int datagrams_fd(const struct datagrams *datagrams)
{
	return datagrams->io.fd;
}

void datagrams_free(struct datagrams *datagrams)
{
	if (datagrams == NULL)
		return;
	ev_io_stop(datagrams->ev, &datagrams->io);
	close(datagrams->io.fd);
	free(datagrams);
}
