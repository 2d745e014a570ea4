/* The fork, and the socket pair between the two processes. */
#include "common/os/helper.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

bool helper_send(const struct helper *helper, const void *data, size_t bytes)
{
	for (size_t done = 0; done < bytes;) {
		ssize_t sent = send(helper->fd, (const char *)data + done,
				    bytes - done, MSG_NOSIGNAL);

		if (sent < 0 && errno != EINTR)
			return false;
		done += sent > 0 ? (size_t)sent : 0;
	}
	return true;
}

bool helper_receive(const struct helper *helper, void *data, size_t bytes)
{
	for (size_t done = 0; done < bytes;) {
		ssize_t got =
			recv(helper->fd, (char *)data + done, bytes - done, 0);

		if (got == 0 || (got < 0 && errno != EINTR))
			return false;
		done += got > 0 ? (size_t)got : 0;
	}
	return true;
}

bool helper_start(struct helper *helper, const char *name, int type,
		  int (*serve)(const void *ctx), const void *ctx)
{
	int ends[2];

	if (socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends) != 0)
		return false;
	const pid_t pid = fork();

	if (pid < 0) {
		close(ends[0]);
		close(ends[1]);
		return false;
	}
	*helper = (struct helper){.pid = pid, .fd = ends[pid == 0]};
	close(ends[pid != 0]);
	if (pid != 0)
		return true;
	/* Its end must not wait for a file that hangs. */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	(void)prctl(PR_SET_NAME, name, 0, 0, 0);
	/* These may be sent to the whole process group. */
	signal(SIGHUP, SIG_IGN);
	signal(SIGINT, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	_exit(serve(ctx));
}

int helper_end(struct helper *helper)
{
	int status = -1;

	if (helper->fd >= 0)
		close(helper->fd);
	while (waitpid(helper->pid, &status, 0) < 0 && errno == EINTR)
		continue;
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}
