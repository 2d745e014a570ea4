/* Starts, finds and signals the processes of a node on this machine. */
#include "client/cli/admin/cluster_process.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/admin/processes.h"
#include "client/cli/cli.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/sockets.h"

#define SUPERVISOR	"raftfs-supervisor"
#define SIGNAL_LIMIT_NS (10 * NS_PER_SEC) /* for a system call to end */
#define LOCKS_LIMIT_NS	(5 * NS_PER_SEC)
#define POLL_NS		(10 * NS_PER_MS)

static void nap(int64_t ns)
{
	const struct timespec time = {.tv_sec = ns / NS_PER_SEC,
				      .tv_nsec = ns % NS_PER_SEC};

	nanosleep(&time, NULL);
}

const char *cluster_process_log(const struct config *config)
{
	static char path[CONFIG_PATH_MAX + 16];
	const char *slash = strrchr(config->path, '/');

	snprintf(path, sizeof(path), "%.*s/log",
		 slash == NULL ? 1 : (int)(slash - config->path),
		 slash == NULL ? "." : config->path);
	return path;
}

/* --- finding --- */

/* A file that a process locks, and into which it writes its pid. */
struct lock {
	bool is_held;
	bool is_denied;
	pid_t pid; /* of the last holder; 0: unknown */
};

static struct lock read_lock(const char *dir, const char *file)
{
	char path[CONFIG_PATH_MAX + 32], text[32] = "";
	struct lock lock = {.pid = 0};

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0)
		return (struct lock){.is_denied = errno == EACCES};
	lock.is_held =
		flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
	if (read(fd, text, sizeof(text) - 1) > 0)
		lock.pid = (pid_t)strtol(text, NULL, 10);
	close(fd);
	return lock;
}

static pid_t holder_of(const char *dir, const char *file, const char *program)
{
	const struct lock lock = read_lock(dir, file);

	return lock.is_held && lock.pid > 1 &&
			       processes_is_program(lock.pid, program)
		       ? lock.pid
		       : 0;
}

pid_t cluster_process_find(const struct config *config)
{
	return holder_of(config->run_dir, SOCKETS_PID_FILE, SUPERVISOR);
}

/* The supervisor takes and drops its two locks one after the other. */
int cluster_process_check(const struct config *config)
{
	const int64_t until_ns = clock_raw_ns() + LOCKS_LIMIT_NS;

	if (read_lock(config->run_dir, SOCKETS_PID_FILE).is_denied) {
		fprintf(stderr,
			"raftfs: %s: cannot read %s/" SOCKETS_PID_FILE
			"; run this as the user who started the node\n",
			config->self, config->run_dir);
		return CLI_FAILED;
	}
	for (;;) {
		const pid_t found = cluster_process_find(config);
		const struct lock data =
			read_lock(config->data_dir, "supervisor.lock");

		if (!data.is_held ||
		    (found != 0 && (data.pid == found || data.pid == 0)))
			return CLI_OK;
		if (clock_raw_ns() >= until_ns) {
			fprintf(stderr,
				"raftfs: %s: process %d uses %s, but is not "
				"the supervisor in %s/" SOCKETS_PID_FILE
				"; stop that process first\n",
				config->self, data.pid, config->data_dir,
				config->run_dir);
			return CLI_FAILED;
		}
		nap(POLL_NS);
	}
}

/* A daemon that outlives its supervisor still holds its lock in data_dir. The
 * other daemons are known only if that supervisor led their session. */
static void add_orphans(struct processes *processes,
			const struct config *config, const char *lock,
			const char *program)
{
	const pid_t pid = holder_of(config->data_dir, lock, program);
	const struct process daemon = processes_read(pid);
	const pid_t last = read_lock(config->run_dir, SOCKETS_PID_FILE).pid;

	/* Another node with the same data_dir has its own supervisor. */
	if (pid == 0 || (daemon.parent != last &&
			 processes_is_program(daemon.parent, SUPERVISOR)))
		return;
	processes_add(processes, pid);
	if (daemon.session == last)
		processes_add_session(processes, last);
}

static struct processes find_all(const struct config *config)
{
	struct processes processes = {.count = 0};

	processes_add_family(&processes, cluster_process_find(config));
	/* A supervisor that dies during the search loses its children. */
	if (cluster_process_find(config) == 0) {
		add_orphans(&processes, config, "raftd.lock", "raftfs-raftd");
		add_orphans(&processes, config, "storaged.lock",
			    "raftfs-storaged");
	}
	return processes;
}

pid_t cluster_process_daemon(const struct config *config, const char *name)
{
	const struct processes processes = find_all(config);
	char program[32];

	if (strcmp(name, "supervisor") == 0)
		return cluster_process_find(config);
	snprintf(program, sizeof(program), "raftfs-%s", name);
	for (size_t i = 0; i < processes.count; i++)
		if (processes_is_program(processes.pid[i], program))
			return processes.pid[i];
	return 0;
}

bool cluster_process_any(const struct config *config)
{
	return find_all(config).count > 0;
}

/* --- signalling --- */

/* Pauses the process first, so that it gets no further child. */
static struct processes hold_family(pid_t parent)
{
	struct processes alone = {.count = 0}, family = {.count = 0};

	processes_add(&alone, parent);
	if (processes_signal(&alone, SIGSTOP) > 0)
		processes_wait(&alone, PROCESSES_PAUSED, SIGNAL_LIMIT_NS);
	processes_add_family(&family, parent);
	return family;
}

/* True when all end by themselves. */
static bool wait_or_kill(struct processes *processes, int64_t limit_ns)
{
	if (processes_wait(processes, PROCESSES_ENDED, limit_ns))
		return true;
	processes_signal(processes, SIGKILL);
	processes_wait(processes, PROCESSES_ENDED, SIGNAL_LIMIT_NS);
	return false;
}

bool cluster_process_pause(pid_t supervisor, int64_t limit_ns, int *count)
{
	struct processes family = hold_family(supervisor);

	*count = processes_signal(&family, SIGSTOP);
	return processes_wait(&family, PROCESSES_PAUSED, limit_ns);
}

int cluster_process_resume(pid_t supervisor)
{
	struct processes family = {.count = 0};

	processes_add_family(&family, supervisor);
	return processes_signal(&family, SIGCONT);
}

int cluster_process_kill(pid_t pid, int64_t limit_ns)
{
	struct processes family = hold_family(pid);

	if (kill(pid, SIGKILL) != 0)
		return errno;
	/* The kernel signals its children. A paused child must run to end. */
	processes_signal(&family, SIGCONT);
	wait_or_kill(&family, limit_ns);
	return family.count == 0 ? 0 : ETIMEDOUT;
}

/* --- starting and stopping --- */

void cluster_process_program(const char *name, char *path, size_t size)
{
	static const char *const places[] = {"", "../sbin/"};
	char self[PATH_MAX] = "";

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) > 0) {
		*strrchr(self, '/') = '\0';
		for (size_t i = 0; i < 2; i++)
			if (snprintf(path, size, "%s/%s%s", self, places[i],
				     name) < (int)size &&
			    access(path, X_OK) == 0)
				return;
	}
	snprintf(path, size, "%s", name);
}

static void become_supervisor(const char *config_path)
{
	char path[PATH_MAX];

	cluster_process_program(SUPERVISOR, path, sizeof(path));
	execlp(path, SUPERVISOR, "-c", config_path, (char *)NULL);
	fprintf(stderr, "raftfs: cannot run " SUPERVISOR ": %s\n",
		strerror(errno));
	_exit(127);
}

static void detach(const struct config *config, int log_fd)
{
	int null = open("/dev/null", O_RDONLY);

	setsid();
	signal(SIGPIPE, SIG_DFL);
	if (null < 0 || dup2(null, STDIN_FILENO) < 0 ||
	    dup2(log_fd, STDOUT_FILENO) < 0 || dup2(log_fd, STDERR_FILENO) < 0)
		_exit(127);
	/* Nothing of whoever called us is kept open: pipes must end. */
	close_range(3, ~0u, 0);
	become_supervisor(config->path);
}

pid_t cluster_process_start(const struct config *config)
{
	const char *path = cluster_process_log(config);
	int log_fd =
		open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);

	if (log_fd < 0) {
		cli_fail_errno(path);
		return -1;
	}
	pid_t pid = fork();

	if (pid == 0)
		detach(config, log_fd);
	if (pid < 0)
		cli_fail_errno("fork");
	close(log_fd);
	return pid;
}

void cluster_process_begin_stop(const struct config *config)
{
	const pid_t supervisor = cluster_process_find(config);

	if (supervisor == 0)
		return;
	/* A paused process must run to end. */
	cluster_process_resume(supervisor);
	kill(supervisor, SIGTERM);
}

bool cluster_process_stop(const struct config *config, int64_t limit_ns)
{
	struct processes processes = find_all(config);

	processes_signal(&processes, SIGCONT);
	cluster_process_begin_stop(config);
	return wait_or_kill(&processes, limit_ns);
}
