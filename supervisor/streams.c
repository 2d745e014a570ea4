/* The children's streams to journald, and the zombies that wait for it. */
#include "supervisor/streams.h"

#include <errno.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "common/os/log.h"

/* A further child is reaped as soon as it ends. */
#define STREAMS_MAX 64

static struct stream {
	pid_t pid; /* 0: the entry is free */
	int fd;
	bool has_ended;
} streams[STREAMS_MAX];

int streams_open(const char *program)
{
	struct sockaddr_un where;
	socklen_t bytes = sizeof(where);
	const int fd =
		socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	char header[96];
	/* The name; no unit; the priority of lines without a prefix, such as
	 * those of the C library; prefixes count; three kinds of forwarding. */
	const int length =
		snprintf(header, sizeof(header), "%.64s\n\n%d\n1\n0\n0\n0\n",
			 program, LOG_DAEMON | LOG_ERR);

	if (fd >= 0 &&
	    getpeername(STDERR_FILENO, (struct sockaddr *)&where, &bytes) ==
		    0 &&
	    connect(fd, (struct sockaddr *)&where, bytes) == 0 &&
	    send(fd, header, (size_t)length, MSG_NOSIGNAL) == length)
		return fd;
	log_notice("%s logs under the supervisor's name: cannot connect to the "
		   "journal: %s",
		   program, strerror(errno));
	if (fd >= 0)
		close(fd);
	return -1;
}

static struct stream *find(pid_t pid)
{
	for (size_t i = 0; i < STREAMS_MAX; i++)
		if (streams[i].pid == pid)
			return &streams[i];
	return NULL;
}

void streams_keep(pid_t pid, int fd)
{
	struct stream *stream = find(0);

	if (stream != NULL)
		*stream = (struct stream){.pid = pid, .fd = fd};
	else
		close(fd);
}

bool streams_take_exit(int pidfd, siginfo_t *info)
{
	*info = (siginfo_t){0};
	if (waitid(P_PIDFD, (id_t)pidfd, info, WEXITED | WNOHANG | WNOWAIT) !=
		    0 ||
	    info->si_pid == 0)
		return false;
	struct stream *stream = find(info->si_pid);

	if (stream != NULL)
		stream->has_ended = true;
	else
		waitpid(info->si_pid, NULL, WNOHANG);
	return true;
}

void streams_reap(void)
{
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		struct stream *stream = &streams[i];
		int unread_bytes;

		if (!stream->has_ended ||
		    (ioctl(stream->fd, SIOCOUTQ, &unread_bytes) == 0 &&
		     unread_bytes > 0))
			continue;
		waitpid(stream->pid, NULL, WNOHANG);
		close(stream->fd);
		*stream = (struct stream){.pid = 0};
	}
}
