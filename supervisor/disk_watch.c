/* Any test can begin a fault of the disk, but only a write can end it. */
#include "supervisor/disk_watch.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/config/chunk_label.h"
#include "common/os/log.h"

_Static_assert(sizeof(struct node_disk_fault) <= PIPE_BUF, "one write");

void disk_watch_init(struct disk_watch *watch, struct ev_loop *loop,
		     const struct config *config, void (*changed)(void *ctx),
		     void *ctx)
{
	*watch = (struct disk_watch){
		.loop = loop, .config = config, .changed = changed, .ctx = ctx};
	/* A bare mount point would name the wrong device. */
	if (config->chunk_dir[0] != '\0' &&
	    chunk_label_dir_has(config->chunk_dir, CHUNK_LABEL_FILE))
		node_disk_device(config->chunk_dir, watch->chunk_device);
}

static void take_result(struct disk_watch *watch,
			const struct node_disk_fault *fault)
{
	if (fault->error == watch->fault.error)
		return;
	if (fault->error == 0) {
		log_notice("the disk of %s takes writes again",
			   watch->fault.dir);
	} else {
		node_disk_device(fault->dir, watch->device);
		log_error("the disk of %s (%s) takes no writes: %s", fault->dir,
			  watch->device, strerror(fault->error));
	}
	watch->fault = *fault;
	watch->changed(watch->ctx);
}

static void on_tested(struct ev_loop *loop, ev_io *watcher, int events)
{
	struct disk_watch *watch = watcher->data;
	struct node_disk_fault fault;

	(void)events;
	if (read(watcher->fd, &fault, sizeof(fault)) == sizeof(fault)) {
		take_result(watch, &fault);
		return;
	}
	/* The end of the pipe shows that the tester is exiting. */
	ev_io_stop(loop, watcher);
	close(watcher->fd);
	(void)waitpid(watch->tester_pid, NULL, 0);
	watch->tester_pid = 0;
}

/* A tester that hangs must not keep the supervisor's locks and sockets. */
static _Noreturn void run_tester(const char *data_dir, int pipe_fd)
{
	struct node_disk_fault fault;

	dup2(pipe_fd, STDOUT_FILENO);
	closefrom(STDERR_FILENO + 1);
	node_disk_try(data_dir, &fault);
	_exit(write(STDOUT_FILENO, &fault, sizeof(fault)) < 0);
}

void disk_watch_test(struct disk_watch *watch)
{
	int ends[2];

	if (watch->tester_pid != 0 || pipe2(ends, O_CLOEXEC) != 0)
		return;
	const pid_t pid = fork();

	if (pid == 0)
		run_tester(watch->config->data_dir, ends[1]);
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return;
	}
	watch->tester_pid = pid;
	ev_io_init(&watch->tested, on_tested, ends[0], EV_READ);
	watch->tested.data = watch;
	ev_io_start(watch->loop, &watch->tested);
}

void disk_watch_look(struct disk_watch *watch)
{
	struct node_disk_fault fault;

	if (watch->fault.error != 0) {
		disk_watch_test(watch);
		return;
	}
	node_disk_ask(watch->config->data_dir, &fault);
	take_result(watch, &fault);
}

void disk_watch_fill(struct disk_watch *watch,
		     DistributedFs__SupervisorStatus *status)
{
	DistributedFs__DiskFailure *reply = &watch->reply;

	status->chunk_device = watch->chunk_device;
	if (watch->fault.error == 0)
		return;
	distributed_fs__disk_failure__init(reply);
	reply->dir = watch->fault.dir;
	reply->device = watch->device;
	reply->reason = strerror(watch->fault.error);
	reply->is_full = node_disk_is_full(&watch->fault);
	status->disk_failure = reply;
}
