/* Any test can begin a fault of the disk, but only a write can end it. */
#include "supervisor/disks.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/config/chunk_label.h"
#include "common/os/log.h"

_Static_assert(sizeof(struct node_disk_fault) <= PIPE_BUF, "one write");

void disks_init(struct disks *disks, struct ev_loop *loop,
		const struct config *config, void (*changed)(void *ctx),
		void *ctx)
{
	*disks = (struct disks){
		.loop = loop, .config = config, .changed = changed, .ctx = ctx};
	/* A bare mount point would name the wrong device. */
	if (config->chunk_dir[0] != '\0' &&
	    chunk_label_dir_has(config->chunk_dir, CHUNK_LABEL_FILE))
		node_disk_device(config->chunk_dir, disks->chunk_device);
}

static void take_result(struct disks *disks,
			const struct node_disk_fault *fault)
{
	if (fault->error == disks->fault.error)
		return;
	if (fault->error == 0) {
		log_notice("the disk of %s takes writes again",
			   disks->fault.dir);
	} else {
		node_disk_device(fault->dir, disks->device);
		log_error("the disk of %s (%s) takes no writes: %s", fault->dir,
			  disks->device, strerror(fault->error));
	}
	disks->fault = *fault;
	disks->changed(disks->ctx);
}

static void on_tested(struct ev_loop *loop, ev_io *watcher, int events)
{
	struct disks *disks = watcher->data;
	struct node_disk_fault fault;

	(void)events;
	if (read(watcher->fd, &fault, sizeof(fault)) == sizeof(fault)) {
		take_result(disks, &fault);
		return;
	}
	/* The end of the pipe shows that the tester is exiting. */
	ev_io_stop(loop, watcher);
	close(watcher->fd);
	(void)waitpid(disks->tester_pid, NULL, 0);
	disks->tester_pid = 0;
}

/* A tester that hangs must not keep the supervisor's locks and sockets. */
[[noreturn]] static void run_tester(const char *data_dir, int pipe_fd)
{
	struct node_disk_fault fault;

	dup2(pipe_fd, STDOUT_FILENO);
	closefrom(STDERR_FILENO + 1);
	node_disk_try(data_dir, &fault);
	_exit(write(STDOUT_FILENO, &fault, sizeof(fault)) < 0);
}

void disks_test(struct disks *disks)
{
	int ends[2];

	if (disks->tester_pid != 0 || pipe2(ends, O_CLOEXEC) != 0)
		return;
	const pid_t pid = fork();

	if (pid == 0)
		run_tester(disks->config->data_dir, ends[1]);
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return;
	}
	disks->tester_pid = pid;
	ev_io_init(&disks->tested, on_tested, ends[0], EV_READ);
	disks->tested.data = disks;
	ev_io_start(disks->loop, &disks->tested);
}

void disks_look(struct disks *disks)
{
	struct node_disk_fault fault;

	if (disks->fault.error != 0) {
		disks_test(disks);
		return;
	}
	node_disk_ask(disks->config->data_dir, &fault);
	take_result(disks, &fault);
}

void disks_fill(struct disks *disks, DistributedFs__SupervisorStatus *status)
{
	DistributedFs__DiskFailure *reply = &disks->reply;

	status->chunk_device = disks->chunk_device;
	if (disks->fault.error == 0)
		return;
	distributed_fs__disk_failure__init(reply);
	reply->dir = disks->fault.dir;
	reply->device = disks->device;
	reply->reason = strerror(disks->fault.error);
	reply->is_full = node_disk_is_full(&disks->fault);
	status->disk_failure = reply;
}
