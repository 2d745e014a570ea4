/* Reading for libfuse, with one request translated. */
#include "client/mount/requests.h"

#ifndef FUSE_USE_VERSION
#define FUSE_USE_VERSION 312
#endif

#include <errno.h>
#include <fuse3/fuse_lowlevel.h>
#include <linux/fuse.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

/* Both carry a struct fuse_create_in and a name, and have the same answer. */
static void translate(void *request, size_t bytes)
{
	struct fuse_in_header head;

	if (bytes < sizeof(head))
		return;
	memcpy(&head, request, sizeof(head));
	if (head.opcode != FUSE_TMPFILE)
		return;
	head.opcode = FUSE_CREATE;
	memcpy(request, &head, sizeof(head));
}

static ssize_t read_request(int fd, void *buffer, size_t room, void *userdata)
{
	ssize_t bytes = read(fd, buffer, room);

	(void)userdata;
	if (bytes > 0)
		translate(buffer, (size_t)bytes);
	/* The unmount came while the kernel copied a request. libfuse takes
	 * only ENODEV for a normal end. */
	if (bytes < 0 && errno == ECONNABORTED)
		errno = ENODEV;
	return bytes;
}

static ssize_t write_answer(int fd, struct iovec *parts, int count,
			    void *userdata)
{
	(void)userdata;
	return writev(fd, parts, count);
}

bool requests_translate(struct fuse_session *session)
{
	static const struct fuse_custom_io io = {
		.read = read_request,
		.writev = write_answer,
	};

	return fuse_session_custom_io(session, &io, fuse_session_fd(session)) ==
	       0;
}
