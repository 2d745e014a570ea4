/* Starts, finds and signals the processes of a node on this machine. */
#include "client/cli/admin/cluster_process.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/sockets.h"

#define SUPERVISOR	"raftfs-supervisor"
#define PROCESSES_MAX	32
#define SIGNAL_LIMIT_NS (10 * NS_PER_SEC) /* for a system call to end */

/* States of a thread, as in proc_pid_stat(5). */
#define ENDED  "ZX"
#define PAUSED "ZXTt"

struct processes {
	pid_t pid[PROCESSES_MAX];
	size_t count;
};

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

/* Linux shows the name's first 15 bytes. */
static bool is_program(pid_t pid, const char *program)
{
	char path[48], name[32] = "";

	snprintf(path, sizeof(path), "/proc/%d/comm", pid);
	FILE *in = fopen(path, "re");

	if (in == NULL)
		return false;
	const bool is_read = fgets(name, sizeof(name), in) != NULL;

	fclose(in);
	name[strcspn(name, "\n")] = '\0';
	return is_read && strncmp(name, program, 15) == 0;
}

/* The program that has locked this file and written its pid there; else 0. */
static pid_t holder_of(const char *dir, const char *file, const char *program)
{
	char path[CONFIG_PATH_MAX + 32], text[32] = "";

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0)
		return 0;
	/* If it can be locked, its process is dead. */
	bool held = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
	ssize_t bytes = read(fd, text, sizeof(text) - 1);

	close(fd);
	pid_t pid = bytes > 0 ? (pid_t)strtol(text, NULL, 10) : 0;

	return held && pid > 1 && is_program(pid, program) ? pid : 0;
}

pid_t cluster_process_find(const struct config *config)
{
	return holder_of(config->run_dir, SOCKETS_PID_FILE, SUPERVISOR);
}

struct thread {
	char state;
	pid_t parent;
};

static struct thread thread_of(pid_t pid, pid_t tid)
{
	struct thread thread = {.state = 'X'};
	char path[64], line[512];

	snprintf(path, sizeof(path), "/proc/%d/task/%d/stat", pid, tid);
	FILE *in = fopen(path, "re");

	if (in == NULL)
		return thread;
	if (fgets(line, sizeof(line), in) != NULL) {
		/* "pid (name) state ppid": the name may hold anything. */
		const char *after = strrchr(line, ')');

		if (after != NULL && strlen(after) > 4) {
			thread.state = after[2];
			thread.parent = (pid_t)strtol(after + 4, NULL, 10);
		}
	}
	fclose(in);
	return thread;
}

static void add(struct processes *processes, pid_t pid)
{
	if (pid > 1 && processes->count < PROCESSES_MAX)
		processes->pid[processes->count++] = pid;
}

/* Adds its children, and then the process itself. */
static void add_family(struct processes *processes, pid_t parent)
{
	DIR *proc = parent > 1 ? opendir("/proc") : NULL;
	const struct dirent *entry;

	if (proc == NULL)
		return;
	while ((entry = readdir(proc)) != NULL) {
		const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid > 1 && thread_of(pid, pid).parent == parent)
			add(processes, pid);
	}
	closedir(proc);
	add(processes, parent);
}

/* A daemon that outlives its supervisor still holds its lock in data_dir. A
 * holder with a supervisor may belong to another node with the same data_dir.
 */
static void add_orphan(struct processes *processes, const struct config *config,
		       const char *lock, const char *program)
{
	const pid_t pid = holder_of(config->data_dir, lock, program);

	if (pid != 0 && !is_program(thread_of(pid, pid).parent, SUPERVISOR))
		add(processes, pid);
}

static struct processes processes_of(const struct config *config)
{
	struct processes processes = {.count = 0};

	add_family(&processes, cluster_process_find(config));
	add_orphan(&processes, config, "raftd.lock", "raftfs-raftd");
	add_orphan(&processes, config, "storaged.lock", "raftfs-storaged");
	return processes;
}

bool cluster_process_any(const struct config *config)
{
	return processes_of(config).count > 0;
}

/* --- signalling --- */

/* The main thread may end or stop while another thread still writes. */
static bool all_threads_are(pid_t pid, const char *states)
{
	char path[48];
	const struct dirent *entry;
	bool all = true;

	snprintf(path, sizeof(path), "/proc/%d/task", pid);
	DIR *threads = opendir(path);

	if (threads == NULL)
		return true;
	while (all && (entry = readdir(threads)) != NULL) {
		const pid_t tid = (pid_t)strtol(entry->d_name, NULL, 10);

		all = strchr(states, thread_of(pid, tid).state) != NULL;
	}
	closedir(threads);
	return all;
}

/* Removes each process that reaches these states, as its pid may be reused.
 * True when none is left. */
static bool wait_until(struct processes *processes, const char *states,
		       int64_t limit_ns)
{
	const int64_t until_ns = clock_raw_ns() + limit_ns;

	for (;;) {
		const struct processes before = *processes;

		processes->count = 0;
		for (size_t i = 0; i < before.count; i++)
			if (!all_threads_are(before.pid[i], states))
				add(processes, before.pid[i]);
		if (processes->count == 0 || clock_raw_ns() >= until_ns)
			return processes->count == 0;
		nap(10 * NS_PER_MS);
	}
}

static int signal_all(const struct processes *processes, int signal)
{
	int reached = 0;

	for (size_t i = 0; i < processes->count; i++)
		reached += kill(processes->pid[i], signal) == 0;
	return reached;
}

/* Pauses the process first, so that it gets no further child. */
static struct processes hold_family(pid_t parent)
{
	struct processes alone = {.count = 0}, family = {.count = 0};

	add(&alone, parent);
	if (signal_all(&alone, SIGSTOP) > 0)
		wait_until(&alone, PAUSED, SIGNAL_LIMIT_NS);
	add_family(&family, parent);
	return family;
}

/* True when all end by themselves. */
static bool wait_or_kill(struct processes *processes, int64_t limit_ns)
{
	if (wait_until(processes, ENDED, limit_ns))
		return true;
	signal_all(processes, SIGKILL);
	wait_until(processes, ENDED, SIGNAL_LIMIT_NS);
	return false;
}

bool cluster_process_pause(pid_t supervisor, int64_t limit_ns, int *count)
{
	struct processes family = hold_family(supervisor);

	*count = signal_all(&family, SIGSTOP);
	return wait_until(&family, PAUSED, limit_ns);
}

int cluster_process_resume(pid_t supervisor)
{
	struct processes family = {.count = 0};

	add_family(&family, supervisor);
	return signal_all(&family, SIGCONT);
}

int cluster_process_kill(pid_t pid, int64_t limit_ns)
{
	struct processes family = hold_family(pid);

	if (kill(pid, SIGKILL) != 0)
		return errno;
	/* The kernel signals its children. A paused child must run to end. */
	signal_all(&family, SIGCONT);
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

static struct processes tell_to_stop(const struct config *config)
{
	const struct processes processes = processes_of(config);
	const pid_t supervisor = cluster_process_find(config);

	/* A paused process must run to end. */
	signal_all(&processes, SIGCONT);
	if (supervisor != 0)
		kill(supervisor, SIGTERM);
	return processes;
}

void cluster_process_begin_stop(const struct config *config)
{
	(void)tell_to_stop(config);
}

bool cluster_process_stop(const struct config *config, int64_t limit_ns)
{
	struct processes processes = tell_to_stop(config);

	return wait_or_kill(&processes, limit_ns);
}
