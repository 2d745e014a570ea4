/* fork and exec, with the configuration in memory. */
#include "client/cli/setup/helper.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/cli/admin/cluster_process.h"
#include "client/cli/cli.h"
#include "common/os/process.h"

#define CONFIG_FD 3
#define SOCKET_FD 4

/* The socket goes to 0 first, since it may have one of the other numbers. */
static bool pass_descriptors(const char *config, int socket)
{
	if (dup2(socket, STDIN_FILENO) < 0)
		return false;
	closefrom(CONFIG_FD);
	return memfd_create("raftfs.conf", 0) == CONFIG_FD &&
	       dprintf(CONFIG_FD, "%s", config) >= 0 &&
	       dup2(STDIN_FILENO, SOCKET_FD) == SOCKET_FD;
}

static _Noreturn void become(const struct helper_task *task, int socket)
{
	char program[PATH_MAX];

	cluster_process_program(task->argv[0], program, sizeof(program));
	umask(077);
	if (pass_descriptors(task->config, socket) &&
	    (task->dir == NULL || chdir(task->dir) == 0) &&
	    (task->user == NULL || process_become(task->user) == RFS_ERR_OK) &&
	    prctl(PR_SET_PDEATHSIG, SIGKILL) == 0)
		execvp(program, (char *const *)task->argv);
	_exit(cli_fail_errno(task->argv[0]));
}

bool helper_start(const struct helper_task *task, struct helper *helper)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
		(void)cli_fail_errno(task->argv[0]);
		return false;
	}
	const pid_t pid = fork();

	if (pid == 0)
		become(task, ends[1]);
	if (pid > 0) {
		*helper = (struct helper){.pid = pid, .fd = ends[0]};
	} else {
		(void)cli_fail_errno(task->argv[0]);
		close(ends[0]);
	}
	close(ends[1]);
	return pid > 0;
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
