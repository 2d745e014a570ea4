/* A non-blocking stream with a receive buffer. */
#include "client/lib/link.h"

#include <errno.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/lib/tlslink.h"
#include "common/check.h"
#include "common/units.h"
#include "proto/address.h"
#include "proto/frame.h"

#define BUFFER_BYTES (64u * 1024)
#define GROWTH_BYTES (128u * 1024)
#define SOCKET_BYTES (2 * 1024 * 1024)
#define PARTS_MAX    4

void link_init(struct link *link)
{
	*link = (struct link){.fd = -1, .frame_fd = -1};
}

void link_fini(struct link *link)
{
	link_close(link);
	free(link->buffer);
	link->buffer = NULL;
	link->capacity = 0;
}

enum rfs_err link_connect(struct link *link, const char *path)
{
	const int bytes = SOCKET_BYTES;
	int fd;

	CHECK(link->fd < 0);
	fd = address_connect(path);
	if (fd < 0)
		return RFS_ERR_CLOSED;
	/* A window fits whole; smaller (no privilege) only costs turns. */
	if (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes)) !=
	    0)
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes,
				 sizeof(bytes));
	link->fd = fd;
	link->start = 0;
	link->end = 0;
	return RFS_ERR_OK;
}

static void close_fds(struct link *link)
{
	if (link->frame_fd >= 0)
		close(link->frame_fd);
	link->frame_fd = -1;
	while (link->fd_count > 0)
		close(link->fds[--link->fd_count]);
}

void link_close(struct link *link)
{
	close_fds(link);
	SSL_free(link->ssl);
	link->ssl = NULL;
	link->is_uploading = false;
	if (link->fd >= 0)
		close(link->fd);
	link->fd = -1;
}

enum rfs_err link_send(struct link *link, const struct iovec *parts,
		       size_t count, size_t *offset)
{
	for (;;) {
		struct iovec left[PARTS_MAX];
		size_t skip = *offset;
		size_t used = 0;

		CHECK(count <= PARTS_MAX);
		for (size_t i = 0; i < count; i++) {
			if (skip >= parts[i].iov_len) {
				skip -= parts[i].iov_len;
				continue;
			}
			left[used].iov_base =
				(uint8_t *)parts[i].iov_base + skip;
			left[used++].iov_len = parts[i].iov_len - skip;
			skip = 0;
		}
		if (used == 0)
			return link->ssl ? tls_flush(link->ssl) : RFS_ERR_OK;

		const struct msghdr message = {.msg_iov = left,
					       .msg_iovlen = used};
		ssize_t sent =
			link->ssl ? tlslink_send(link->ssl, left[0].iov_base,
						 left[0].iov_len,
						 &link->key_records)
				  : sendmsg(link->fd, &message,
					    MSG_DONTWAIT | MSG_NOSIGNAL);

		if (sent >= 0)
			*offset += (size_t)sent;
		else if (errno == EAGAIN || errno == EWOULDBLOCK)
			return RFS_ERR_BUSY;
		else if (errno != EINTR)
			return RFS_ERR_CLOSED;
	}
}

/* How much of the frame at start is still to come; a guess before its head. */
static size_t wanted(const struct link *link)
{
	struct frame_head head;
	size_t have = link->end - link->start;

	if (have < FRAME_HEAD_BYTES ||
	    frame_head_decode(link->buffer + link->start, &head) != RFS_ERR_OK)
		return BUFFER_BYTES;

	size_t whole = FRAME_HEAD_BYTES + head.body_bytes;

	return whole > have ? whole - have : BUFFER_BYTES;
}

static enum rfs_err make_room(struct link *link, size_t want)
{
	size_t have = link->end - link->start;

	if (link->start > 0 && have > 0 && link->capacity - link->end < want)
		memmove(link->buffer, link->buffer + link->start, have);
	if (have == 0 || link->capacity - link->end < want) {
		link->start = 0;
		link->end = have;
	}
	if (link->capacity - link->end >= want)
		return RFS_ERR_OK;

	const size_t capacity = roundup(link->end + want, GROWTH_BYTES);
	uint8_t *bigger = realloc(link->buffer, capacity);

	if (bigger == NULL)
		return RFS_ERR_NOMEM;
	link->buffer = bigger;
	link->capacity = capacity;
	return RFS_ERR_OK;
}

/* One at most comes with each part of the stream. */
static void keep_fd(struct link *link, struct msghdr *message)
{
	const struct cmsghdr *control = CMSG_FIRSTHDR(message);
	int fd;

	if (control == NULL || control->cmsg_level != SOL_SOCKET ||
	    control->cmsg_type != SCM_RIGHTS)
		return;
	memcpy(&fd, CMSG_DATA(control), sizeof(fd));
	if (link->fd_count < LINK_FDS_MAX)
		link->fds[link->fd_count++] = fd;
	else
		close(fd);
}

static ssize_t receive_part(struct link *link)
{
	union {
		char bytes[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} control;
	struct iovec part = {.iov_base = link->buffer + link->end,
			     .iov_len = link->capacity - link->end};
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = control.bytes,
				 .msg_controllen = sizeof(control.bytes)};
	ssize_t got =
		recvmsg(link->fd, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);

	if (got > 0)
		keep_fd(link, &message);
	return got;
}

enum rfs_err link_receive(struct link *link)
{
	/* TLS stops soon after the frame's end, so a trade copies little. */
	const size_t want =
		wanted(link) + (link->ssl ? TLSLINK_RECORD_BYTES : 0);
	enum rfs_err err = make_room(link, want);

	if (err != RFS_ERR_OK)
		return err;
	for (;;) {
		ssize_t got =
			link->ssl ? tlslink_receive(link->ssl,
						    link->buffer + link->end,
						    want)
				  : receive_part(link);

		if (got > 0) {
			link->end += (size_t)got;
			return RFS_ERR_OK;
		}
		if (got == 0)
			return RFS_ERR_CLOSED;
		if (errno == EAGAIN || errno == EWOULDBLOCK)
			return RFS_ERR_BUSY;
		if (errno != EINTR)
			return RFS_ERR_CLOSED;
	}
}

bool link_has_input(const struct link *link)
{
	return link->ssl != NULL && tlslink_has_input(link->ssl);
}

static enum rfs_err attach_fd(struct link *link, const struct frame_head *head)
{
	if (link->frame_fd >= 0)
		close(link->frame_fd);
	link->frame_fd = -1;
	if (!(head->version & FRAME_WITH_FD))
		return RFS_ERR_OK;
	if (link->fd_count == 0)
		return RFS_ERR_INVALID;
	link->frame_fd = link->fds[0];
	link->fd_count--;
	memmove(link->fds, link->fds + 1,
		link->fd_count * sizeof(link->fds[0]));
	return RFS_ERR_OK;
}

int link_take_fd(struct link *link)
{
	int fd = link->frame_fd;

	link->frame_fd = -1;
	return fd;
}

enum rfs_err link_frame(struct link *link, uint16_t *type, uint8_t **body,
			size_t *bytes)
{
	struct frame_head head;
	size_t have = link->end - link->start;

	if (have < FRAME_HEAD_BYTES)
		return RFS_ERR_BUSY;
	enum rfs_err err = frame_head_decode(link->buffer + link->start, &head);

	if (err != RFS_ERR_OK)
		return err;
	if (have < FRAME_HEAD_BYTES + head.body_bytes)
		return RFS_ERR_BUSY;
	err = attach_fd(link, &head);
	if (err != RFS_ERR_OK)
		return err;
	*type = head.type;
	*body = link->buffer + link->start + FRAME_HEAD_BYTES;
	*bytes = head.body_bytes;
	link->start += FRAME_HEAD_BYTES + head.body_bytes;
	return RFS_ERR_OK;
}

bool link_trade(struct link *link, struct link_buffer *spare)
{
	const struct link_buffer full = {link->buffer, link->capacity};
	const size_t have = link->end - link->start;

	/* With equal sizes, the buffers soon stop growing. */
	if (spare->capacity < full.capacity) {
		uint8_t *larger = malloc(full.capacity);

		if (larger == NULL)
			return false;
		free(spare->data);
		spare->data = larger;
		spare->capacity = full.capacity;
	}
	memcpy(spare->data, full.data + link->start, have);
	link->buffer = spare->data;
	link->capacity = spare->capacity;
	link->start = 0;
	link->end = have;
	*spare = full;
	return true;
}

size_t link_queued_bytes(const struct link *link)
{
	int bytes;

	return ioctl(link->fd, TIOCOUTQ, &bytes) == 0 ? (size_t)bytes : 0;
}

bool link_delivers(struct link *link, bool *is_window_shut)
{
	const uint32_t before = link->delivered;
	struct tcp_info info = {.tcpi_delivered = before};
	socklen_t bytes = sizeof(info);

	(void)getsockopt(link->fd, IPPROTO_TCP, TCP_INFO, &info, &bytes);
	link->delivered = info.tcpi_delivered;
	*is_window_shut =
		info.tcpi_unacked == 0 && info.tcpi_snd_wnd < info.tcpi_snd_mss;
	return link->delivered != before;
}

void link_set_uploading(struct link *link, bool is_uploading)
{
	const struct linger linger = {.l_onoff = is_uploading};

	if (link->is_uploading == is_uploading)
		return;
	link->is_uploading = is_uploading;
	address_excuse_delay(link->fd, is_uploading);
	(void)setsockopt(link->fd, SOL_SOCKET, SO_LINGER, &linger,
			 sizeof(linger));
}

void link_rtt(const struct link *link, int64_t *min_ns, int64_t *smoothed_ns)
{
	struct tcp_info info = {.tcpi_rtt = 0};
	socklen_t bytes = sizeof(info);

	(void)getsockopt(link->fd, IPPROTO_TCP, TCP_INFO, &info, &bytes);
	*min_ns = info.tcpi_min_rtt * NS_PER_US;
	*smoothed_ns = info.tcpi_rtt * NS_PER_US;
}

void link_wait(int fd, bool writable, int wake_fd, int64_t timeout_ns)
{
	struct pollfd fds[2] = {
		{.fd = wake_fd, .events = POLLIN},
		{.fd = fd, .events = writable ? POLLIN | POLLOUT : POLLIN},
	};
	uint64_t count;

	if (timeout_ns < 0)
		timeout_ns = 0;
	if (timeout_ns > 60 * NS_PER_SEC)
		timeout_ns = 60 * NS_PER_SEC;
	(void)poll(fds, 2, (int)((timeout_ns + NS_PER_MS - 1) / NS_PER_MS));
	if (fds[0].revents & POLLIN)
		(void)!read(wake_fd, &count, sizeof(count));
}
