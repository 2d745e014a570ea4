/* Runs the command of raftfs lock under a guard process, which can kill it. */
#include "client/cli/files/job.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"

#define LOOK_MS	 50
#define GRACE_NS (10 * NS_PER_SEC) /* from SIGTERM to SIGKILL, at most */

struct order {
	struct job_limits limits;
	int64_t paused_ns; /* the sender's clock_paused_ns() */
	int64_t signal_number;
};

struct outcome {
	int status;
	enum job_state state;
};

/* --- the processes below this one --- */

struct process {
	pid_t pid;
	pid_t parent;
};

/* 0: the process has ended. */
static pid_t parent_of(pid_t pid)
{
	char path[32];
	char line[256];

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return 0;
	const ssize_t got = read(fd, line, sizeof(line) - 1);

	close(fd);
	line[got > 0 ? got : 0] = '\0';
	/* "PID (NAME) STATE PARENT ...", and NAME may have any bytes. */
	const char *end = strrchr(line, ')');

	return end && strlen(end) > 4 ? (pid_t)strtol(end + 4, NULL, 10) : 0;
}

/* The /proc of another pid namespace would name other processes. */
static DIR *open_proc(void)
{
	char self[16] = "";

	if (readlink("/proc/self", self, sizeof(self) - 1) < 0 ||
	    strtol(self, NULL, 10) != getpid())
		return NULL;
	return opendir("/proc");
}

/* All processes; the caller frees *list. */
static size_t list_processes(struct process **list)
{
	DIR *dir = open_proc();
	size_t count = 0;
	size_t room = 0;

	*list = NULL;
	for (struct dirent *entry; dir && (entry = readdir(dir)) != NULL;) {
		const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid <= 0)
			continue;
		if (count == room) {
			room = 2 * room + 256;
			void *larger =
				reallocarray(*list, room, sizeof(**list));

			if (larger == NULL)
				break;
			*list = larger;
		}
		(*list)[count++] = (struct process){pid, parent_of(pid)};
	}
	if (dir != NULL)
		closedir(dir);
	return count;
}

/* Parents first: a shell must not go on with its next command. The processes
 * that are found move to the front of the list. */
static void signal_descendants(pid_t command, int number)
{
	struct process *list;
	const size_t count = list_processes(&list);
	size_t found = 0;

	if (count == 0 && command != 0)
		kill(command, number);
	for (size_t done = 0; done <= found; done++) {
		const pid_t parent = done == 0 ? getpid() : list[done - 1].pid;

		for (size_t i = found; i < count; i++) {
			const struct process child = list[i];

			if (child.parent != parent)
				continue;
			kill(child.pid, number);
			list[i] = list[found];
			list[found++] = child;
		}
	}
	free(list);
}

/* --- the guard --- */

struct guard {
	int fd;	       /* -1: raftfs has died */
	pid_t command; /* 0: it has ended */
	struct job_limits limits;
	bool signalled;		/* the command, through raftfs */
	int64_t ending_boot_ns; /* when the job got SIGTERM; or 0 */
	struct outcome outcome;
	int64_t paused_ns;	  /* the last clock_paused_ns() */
	int64_t noticed_raw_ns;	  /* when that was last seen to grow */
	int64_t limits_paused_ns; /* its value when `limits` were taken */
	bool has_stopped_job;
};

static void note_pauses(struct guard *guard)
{
	const int64_t paused_ns = clock_paused_ns();

	if (paused_ns != guard->paused_ns)
		guard->noticed_raw_ns = clock_raw_ns();
	guard->paused_ns = paused_ns;
}

/* Limits from before a pause do not settle it. Each process measures pauses by
 * itself, so their clocks differ by the difference of their sums. */
static void take_limits(struct guard *guard, const struct order *order)
{
	note_pauses(guard);
	if (order->limits.asof_raw_ns <= guard->noticed_raw_ns)
		return;
	guard->limits = order->limits;
	guard->limits.term_boot_ns += guard->paused_ns - order->paused_ns;
	guard->limits.kill_boot_ns += guard->paused_ns - order->paused_ns;
	guard->limits_paused_ns = guard->paused_ns;
}

static void take_orders(struct guard *guard)
{
	struct order order;
	ssize_t got;

	while ((got = recv(guard->fd, &order, sizeof(order), MSG_DONTWAIT)) ==
	       sizeof(order)) {
		take_limits(guard, &order);
		if (order.signal_number == 0 || guard->command == 0)
			continue;
		kill(guard->command, (int)order.signal_number);
		guard->signalled = true;
	}
	if (got >= 0 || errno != EAGAIN)
		guard->fd = -1;
}

/* False: no process of the job is left. */
static bool reap(struct guard *guard)
{
	pid_t pid;
	int status;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid != guard->command)
			continue;
		guard->command = 0;
		guard->outcome.status = status;
		guard->signalled |= WIFSIGNALED(status);
	}
	return pid == 0;
}

/* SIGSTOP is repeated, for children that were born during the last one. */
static void stop_job(struct guard *guard, bool stops)
{
	if (stops || guard->has_stopped_job)
		signal_descendants(guard->command, stops ? SIGSTOP : SIGCONT);
	guard->has_stopped_job = stops;
}

/* False: the guard is done. */
static bool watch_job(struct guard *guard)
{
	const int64_t now_ns = clock_boot_ns();
	const int64_t unsettled_ns =
		clock_paused_ns() - guard->limits_paused_ns;
	const bool expired =
		now_ns - unsettled_ns >= guard->limits.term_boot_ns;
	const bool any = reap(guard);

	if (guard->ending_boot_ns == 0) {
		if (!expired)
			stop_job(guard, now_ns >= guard->limits.term_boot_ns);
		/* A guard that was stopped cannot tell when the job ended. */
		if (expired)
			guard->outcome.state = JOB_EXPIRED;
		else if (guard->command == 0 && !guard->signalled)
			return false;
		else if (guard->command != 0 && guard->fd >= 0)
			return true;
		guard->ending_boot_ns = now_ns;
		signal_descendants(guard->command, SIGTERM);
		if (now_ns < guard->limits.kill_boot_ns)
			stop_job(guard, false);
	}
	if (any && now_ns >= MIN(guard->limits.kill_boot_ns,
				 guard->ending_boot_ns + GRACE_NS))
		signal_descendants(guard->command, SIGKILL);
	return any;
}

static _Noreturn void run_command(char **command, const sigset_t *mask)
{
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	signal(SIGPIPE, SIG_DFL);
	sigprocmask(SIG_SETMASK, mask, NULL);
	execvp(command[0], command);
	fprintf(stderr, "raftfs: %s: %s\n", command[0], strerror(errno));
	_exit(errno == ENOENT ? 127 : 126);
}

/* Signals for the whole process group must not end the guard before the job.
 * It stops together with the job, though. */
static void block_signals(sigset_t *before)
{
	sigset_t all;

	sigfillset(&all);
	sigdelset(&all, SIGTSTP);
	sigprocmask(SIG_BLOCK, &all, before);
}

static _Noreturn void run_guard(int fd, char **command,
				const struct order *first)
{
	struct guard guard = {.fd = fd,
			      .limits = first->limits,
			      .paused_ns = first->paused_ns,
			      .limits_paused_ns = first->paused_ns};
	struct signalfd_siginfo info;
	sigset_t before, child;

	block_signals(&before);
	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	const int child_fd = signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK);

	prctl(PR_SET_CHILD_SUBREAPER, 1);
	guard.outcome.state = JOB_ENDED;
	guard.command = fork();
	if (guard.command == 0)
		run_command(command, &before);
	if (guard.command < 0) {
		perror("raftfs: fork");
		_exit(EXIT_FAILURE);
	}
	do {
		struct pollfd fds[] = {{.fd = guard.fd, .events = POLLIN},
				       {.fd = child_fd, .events = POLLIN}};

		(void)poll(fds, 2, LOOK_MS);
		(void)!read(child_fd, &info, sizeof(info));
		if (guard.fd >= 0)
			take_orders(&guard);
	} while (watch_job(&guard));
	(void)send(fd, &guard.outcome, sizeof(guard.outcome), MSG_NOSIGNAL);
	_exit(EXIT_SUCCESS);
}

/* --- the side of raftfs lock --- */

bool job_start(struct job *job, char **command, struct job_limits limits)
{
	const struct order first = {limits, clock_paused_ns(), 0};
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return false;
	*job = (struct job){.guard = fork(), .fd = ends[0]};
	if (job->guard == 0) {
		close(ends[0]);
		run_guard(ends[1], command, &first);
	}
	const int error = errno;

	close(ends[1]);
	if (job->guard < 0)
		close(ends[0]);
	errno = error;
	return job->guard > 0;
}

void job_tell(struct job *job, struct job_limits limits, int signal_number)
{
	const struct order order = {limits, clock_paused_ns(), signal_number};

	(void)send(job->fd, &order, sizeof(order), MSG_NOSIGNAL | MSG_DONTWAIT);
}

enum job_state job_wait(struct job *job, int wait_ms, int *status)
{
	struct pollfd ready = {.fd = job->fd, .events = POLLIN};
	struct outcome outcome = {.state = JOB_ENDED};

	if (poll(&ready, 1, wait_ms) <= 0)
		return JOB_RUNS;
	/* Without a message, the fate of the guard stands for the command's. */
	while (waitpid(job->guard, &outcome.status, 0) < 0 && errno == EINTR)
		continue;
	/* Orders that the guard has not read cause one error first. */
	if (recv(job->fd, &outcome, sizeof(outcome), MSG_DONTWAIT) < 0)
		(void)recv(job->fd, &outcome, sizeof(outcome), MSG_DONTWAIT);
	close(job->fd);
	*status = outcome.status;
	return outcome.state;
}
