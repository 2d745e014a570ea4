/* A blocking conversation over a connection of its own. */
#include "client/lib/pages.h"

#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "client/lib/link.h"
#include "proto/frame.h"
#include "proto/request_fields.h"

#define LIMIT_SEC    2
#define REPLY_BYTES  512u
#define ASKING_BYTES 128u

static enum rfs_err ask(int link, const struct belonging_mark *mark, int kind)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	uint8_t image[FRAME_HEAD_BYTES + ASKING_BYTES];

	request.id = (uint64_t)kind;
	request.op = DISTRIBUTED_FS__FILE_OP__OP_PAGE;
	belonging_name(mark, &request);
	request_set_page_kind(&request, (uint64_t)kind);
	const struct frame_head head = {
		.body_bytes =
			(uint32_t)distributed_fs__file_request__get_packed_size(
				&request),
		.type = FRAME_FILES_REQUEST,
		.version = FRAME_VERSION,
	};
	const size_t bytes = FRAME_HEAD_BYTES + head.body_bytes;

	frame_head_encode(&head, image);
	distributed_fs__file_request__pack(&request, image + FRAME_HEAD_BYTES);
	return send(link, image, bytes, MSG_NOSIGNAL) == (ssize_t)bytes
		       ? RFS_ERR_OK
		       : RFS_ERR_CLOSED;
}

/* All of the bytes, and the descriptor that comes with the first of them. */
static enum rfs_err receive(int link, void *data, size_t bytes, int *fd)
{
	struct iovec part = {data, bytes};
	union {
		struct cmsghdr align;
		char space[CMSG_SPACE(sizeof(int))];
	} control;
	struct msghdr message = {.msg_iov = &part,
				 .msg_iovlen = 1,
				 .msg_control = control.space,
				 .msg_controllen = sizeof(control.space)};

	if (recvmsg(link, &message, MSG_WAITALL | MSG_CMSG_CLOEXEC) !=
	    (ssize_t)bytes)
		return RFS_ERR_CLOSED;
	const struct cmsghdr *head = CMSG_FIRSTHDR(&message);

	if (head != NULL && head->cmsg_type == SCM_RIGHTS)
		memcpy(fd, CMSG_DATA(head), sizeof(*fd));
	return RFS_ERR_OK;
}

static enum rfs_err take(int link, int *fd)
{
	uint8_t image[FRAME_HEAD_BYTES];
	uint8_t body[REPLY_BYTES];
	struct frame_head head = {0};
	enum rfs_err err = receive(link, image, sizeof(image), fd);

	if (err == RFS_ERR_OK)
		err = frame_head_decode(image, &head);
	if (err == RFS_ERR_OK && head.body_bytes > sizeof(body))
		err = RFS_ERR_INVALID;
	if (err == RFS_ERR_OK && head.body_bytes > 0)
		err = receive(link, body, head.body_bytes, fd);
	if (err != RFS_ERR_OK)
		return err;
	DistributedFs__FileReply *reply =
		distributed_fs__file_reply__unpack(NULL, head.body_bytes, body);

	if (reply == NULL)
		return RFS_ERR_INVALID;
	err = (enum rfs_err)reply->err;
	distributed_fs__file_reply__free_unpacked(reply, NULL);
	return err == RFS_ERR_OK && *fd < 0 ? RFS_ERR_INVALID : err;
}

void pages_close(struct pages *pages)
{
	for (int kind = 0; kind < PAGES_KINDS; kind++)
		if (pages->fds[kind] >= 0)
			close(pages->fds[kind]);
	if (pages->link >= 0)
		close(pages->link);
	memset(pages, 0xff, sizeof(*pages));
}

enum rfs_err pages_ask(const char *socket, const struct belonging_mark *mark,
		       struct pages *pages)
{
	const struct timeval limit = {.tv_sec = LIMIT_SEC};
	enum rfs_err err;
	struct link link;

	memset(pages, 0xff, sizeof(*pages)); /* all -1 */
	link_init(&link);
	err = link_connect(&link, socket);
	pages->link = link.fd;
	if (err == RFS_ERR_OK && (fcntl(link.fd, F_SETFL, 0) != 0 ||
				  setsockopt(link.fd, SOL_SOCKET, SO_RCVTIMEO,
					     &limit, sizeof(limit)) != 0))
		err = RFS_ERR_CLOSED;
	for (int kind = 1; kind < PAGES_KINDS && err == RFS_ERR_OK; kind++) {
		err = ask(pages->link, mark, kind);
		if (err == RFS_ERR_OK)
			err = take(pages->link, &pages->fds[kind]);
	}
	if (err != RFS_ERR_OK)
		pages_close(pages);
	return err;
}
