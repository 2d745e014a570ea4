/* Children of a driver, and the cgroups of its mounts. */
#include "services/volume/child.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/mounts.h"

#define CGROUP		"raftfs-volumes"
#define HIERARCHIES_MAX 20
#define STAYS		"cannot leave a cgroup of the driver\n"

struct cgroups {
	char procs[HIERARCHIES_MAX][PATH_MAX / 2];
	size_t count;
};

/* Gives the cgroup of a process in the hierarchy of this mount. */
static bool find_cgroup(const char *pid, const struct mounts_entry *mount,
			char *path, size_t bytes)
{
	char text[PATH_MAX], options[256], wanted[256];
	bool is_found = false;

	snprintf(text, sizeof(text), "/proc/%s/cgroup", pid);
	snprintf(options, sizeof(options), ",%s,",
		 strcmp(mount->type, "cgroup2") == 0 ? "" : mount->options);
	FILE *file = fopen(text, "re");

	while (file != NULL && !is_found && fgets(text, sizeof(text), file)) {
		char *rest = text;

		strsep(&rest, ":");
		const char *names = strsep(&rest, ":");

		if (rest == NULL)
			continue;
		snprintf(wanted, sizeof(wanted), ",%s,", names);
		is_found = strstr(options, wanted) != NULL;
		if (strcmp(mount->root, "/") != 0 &&
		    strncmp(rest, mount->root, strlen(mount->root)) == 0)
			rest += strlen(mount->root);
		snprintf(path, bytes, "%.*s", (int)strcspn(rest, "\n"), rest);
	}
	if (file != NULL)
		fclose(file);
	return is_found;
}

/* A new cpuset of cgroup v1 takes no process until it has these values. */
static void inherit(const char *dir, const char *name)
{
	char path[PATH_MAX], value[1024];

	snprintf(path, sizeof(path), "%s/../%s", dir, name);
	const int from = open(path, O_RDONLY | O_CLOEXEC);

	if (from < 0)
		return;
	const ssize_t bytes = read(from, value, sizeof(value));

	close(from);
	snprintf(path, sizeof(path), "%s/%s", dir, name);
	const int to = open(path, O_WRONLY | O_CLOEXEC);

	if (to >= 0 && bytes > 0)
		(void)!write(to, value, (size_t)bytes);
	if (to >= 0)
		close(to);
}

/* A container may see only its own cgroups, so the paths are those of `pid`. */
static void make_cgroups(const char *pid, bool is_below,
			 struct cgroups *cgroups)
{
	char dir[PATH_MAX / 2 - 16], own[PATH_MAX / 4] = "";
	struct mounts_entry mount;
	struct mounts mounts;

	snprintf(dir, sizeof(dir), "/proc/%s/mountinfo", pid);
	mounts_open(&mounts, dir);
	while (cgroups->count < HIERARCHIES_MAX &&
	       mounts_next(&mounts, &mount)) {
		if (strncmp(mount.type, "cgroup", strlen("cgroup")) != 0 ||
		    strncmp(mount.path, "/sys/", strlen("/sys/")) != 0 ||
		    (is_below && !find_cgroup(pid, &mount, own, sizeof(own))))
			continue;
		snprintf(dir, sizeof(dir), "/proc/%s/root%s%s/" CGROUP, pid,
			 mount.path, own);
		if (mkdir(dir, 0755) != 0 && errno != EEXIST)
			continue;
		if (strstr(mount.options, "cpuset") != NULL) {
			inherit(dir, "cpuset.cpus");
			inherit(dir, "cpuset.mems");
		}
		snprintf(cgroups->procs[cgroups->count++],
			 sizeof(cgroups->procs[0]), "%s/cgroup.procs", dir);
	}
	mounts_close(&mounts);
}

static void prepare_cgroups(struct cgroups *cgroups)
{
	const char *pid = getenv("RAFTFS_CGROUP_OF");
	const bool is_below = pid != NULL && pid[0] != '\0';

	make_cgroups(is_below ? pid : "1", is_below, cgroups);
	if (cgroups->count == 0 && !is_below)
		make_cgroups("self", false, cgroups);
	if (cgroups->count == 0)
		log_warn(
			"cannot make the cgroup " CGROUP ": mounts may end "
			"with this process; run it as root, and in a container "
			"privileged and with the host's pid namespace");
}

static void join_cgroups(const struct cgroups *cgroups)
{
	/* With nsdelegate, a process cannot leave the cgroups of its namespace.
	 */
	const int host = open("/proc/1/ns/cgroup", O_RDONLY | O_CLOEXEC);

	if (host >= 0) {
		setns(host, CLONE_NEWCGROUP);
		close(host);
	}
	for (size_t i = 0; i < cgroups->count; i++) {
		const int fd = open(cgroups->procs[i], O_WRONLY | O_CLOEXEC);

		if (fd < 0 || write(fd, "0", 1) != 1)
			(void)!write(STDERR_FILENO, STAYS, strlen(STAYS));
		if (fd >= 0)
			close(fd);
	}
}

static _Noreturn void be_child(const struct child *child, int output,
			       const struct cgroups *cgroups)
{
	sigset_t none;

	setsid();
	dup2(output, STDOUT_FILENO);
	dup2(output, STDERR_FILENO);
	dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
	closefrom(STDERR_FILENO + 1);
	(void)!chdir("/");
	for (int number = 1; number < NSIG; number++)
		signal(number, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (cgroups->count > 0)
		join_cgroups(cgroups);
	_exit(child->run(child->ctx));
}

static void *reap(void *ctx)
{
	const pid_t pid = *(pid_t *)ctx;

	free(ctx);
	while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
		continue;
	return NULL;
}

/* Even SIGKILL does not end a process whose request a mount has begun. */
static void reap_later(pid_t pid)
{
	pid_t *copy = malloc(sizeof(*copy));
	pthread_t thread;

	if (copy == NULL)
		return;
	*copy = pid;
	if (pthread_create(&thread, NULL, reap, copy) == 0)
		pthread_detach(thread);
	else
		free(copy);
}

static int await_exit(const struct child *child, pid_t pid)
{
	const int64_t end_raw_ns = clock_raw_ns() + child->limit_ns;
	useconds_t pause_us = 500;
	int status = 0;
	pid_t ended;

	while ((ended = waitpid(pid, &status, WNOHANG)) == 0) {
		if (clock_raw_ns() >= end_raw_ns) {
			if (!child->goes_on)
				kill(pid, SIGKILL);
			reap_later(pid);
			return CHILD_LATE;
		}
		usleep(pause_us);
		if (pause_us < 16000)
			pause_us *= 2;
	}
	return ended == pid && WIFEXITED(status) ? WEXITSTATUS(status) : ECHILD;
}

int child_run(struct child *child)
{
	struct cgroups cgroups = {.count = 0};
	const int output = memfd_create("output", MFD_CLOEXEC);

	child->output[0] = '\0';
	if (output < 0)
		return errno;
	if (child->leaves)
		prepare_cgroups(&cgroups);
	const pid_t pid = fork();

	if (pid == 0)
		be_child(child, output, &cgroups);
	const int status = pid < 0 ? errno : await_exit(child, pid);
	ssize_t got =
		pread(output, child->output, sizeof(child->output) - 1, 0);

	close(output);
	while (got > 0 && child->output[got - 1] == '\n')
		got--;
	child->output[got > 0 ? got : 0] = '\0';
	return status;
}

int child_exec(void *ctx)
{
	static const char failed[] = "cannot run the program raftfs-mount";
	char *const *argv = ctx;

	execvp(argv[0], argv);
	(void)!write(STDERR_FILENO, failed, strlen(failed));
	return 127;
}
