/* A helper process that executes a program, with the configuration in memory.
 */
#include "client/cli/setup/oneshot.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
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

struct start {
	const struct oneshot *task;
	const struct helper *self;
};

/* A change of the user clears the signal for the parent's death. */
static int become(const void *ctx)
{
	const struct start *start = ctx;
	const struct oneshot *task = start->task;
	char program[PATH_MAX];

	cluster_process_program(task->argv[0], program, sizeof(program));
	umask(077);
	if (pass_descriptors(task->config, start->self->fd) &&
	    (task->dir == NULL || chdir(task->dir) == 0) &&
	    (task->user == NULL || process_become(task->user) == RFS_ERR_OK) &&
	    prctl(PR_SET_PDEATHSIG, SIGKILL) == 0)
		execvp(program, (char *const *)task->argv);
	return cli_fail_errno(task->argv[0]);
}

bool oneshot_start(const struct oneshot *task, struct helper *helper)
{
	if (helper_start(helper, task->argv[0], SOCK_STREAM, become,
			 &(struct start){task, helper}))
		return true;
	(void)cli_fail_errno(task->argv[0]);
	return false;
}
