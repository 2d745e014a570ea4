/* Connects to the mount's process, unmounts, and then asks for the commit. In
 * this order no write can come between the commit and the unmount.
 *
 * umount(8) does the unmounting, because it knows who may, and keeps utab. */
#include "client/mount/setup/unmount.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/lib/asker.h"
#include "client/lib/mountctl.h"
#include "client/mount/setup/watcher.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "common/value.h"
#include "proto/request_fields.h"

#define EXIT_USAGE    2
#define FORCED_NS     (5 * NS_PER_SEC)	 /* -f waits no longer */
#define FSYNC_NS      (60 * NS_PER_SEC)	 /* systemd gives an unmount 90 s */
#define EXIT_LIMIT_NS (1500 * NS_PER_MS) /* to give locks and hold back */
#define OPEN_TRIES    20
#define LOOK_US	      2000

struct order {
	const char *path;
	char flags[16]; /* for umount(8) */
	bool force;
	bool lazy;
};

/* At shutdown nobody reads standard error. */
static void report(enum log_level level, const char *path, const char *text)
{
	log_plain(level, "raftfs-mount: %s: %s", path, text);
	log_set_node(path);
	log_line(level, "%s", text);
	log_set_node(NULL);
}

/* The child's exit status; -1: it did not end in time, and was killed. */
static int await_child(pid_t child, int64_t limit_ns)
{
	const int64_t end_raw_ns = units_add_sat(clock_raw_ns(), limit_ns);
	int status = 0;
	pid_t ended;

	if (child < 0)
		return -1;
	while ((ended = waitpid(child, &status, WNOHANG)) == 0) {
		if (clock_raw_ns() >= end_raw_ns) {
			kill(child, SIGKILL);
			return -1;
		}
		usleep(LOOK_US);
	}
	return ended == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static pid_t start_umount(const struct order *order)
{
	const pid_t child = fork();

	if (child == 0) {
		execl(ASKER_UMOUNT, "umount", order->flags, "--", order->path,
		      NULL);
		perror("raftfs-mount: " ASKER_UMOUNT);
		_exit(EXIT_FAILURE);
	}
	return child;
}

static bool run_umount(const struct order *order)
{
	return await_child(start_umount(order), INT64_MAX) == 0;
}

static bool waits_for_fuse(pid_t process)
{
	char path[32], function[64] = "";

	snprintf(path, sizeof(path), "/proc/%d/wchan", (int)process);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd >= 0) {
		(void)!read(fd, function, sizeof(function) - 1);
		close(fd);
	}
	return strstr(function, "request_wait_answer") != NULL ||
	       strstr(function, "fuse_") != NULL;
}

/* The last unmount of the type fuseblk waits for the mount's process, and
 * blocks each sync(2) of the host meanwhile. Only an abort ends that wait. An
 * earlier abort would also end the bind mounts. */
static bool run_umount_of_silent(const struct order *order, dev_t device)
{
	const int abort_fd = watcher_open_abort_file(device);
	const pid_t child = start_umount(order);
	siginfo_t ended = {.si_pid = 0};
	struct mountinfo info;

	while (abort_fd >= 0 && child > 0 &&
	       waitid(P_PID, (id_t)child, &ended,
		      WEXITED | WNOHANG | WNOWAIT) == 0 &&
	       ended.si_pid == 0) {
		if ((!mountinfo_find(order->path, &info) ||
		     info.device != device) &&
		    waits_for_fuse(child))
			(void)!write(abort_fd, "1", 1);
		usleep(LOOK_US);
	}
	if (abort_fd >= 0)
		close(abort_fd);
	return await_child(child, INT64_MAX) == 0;
}

static bool take_verdict(const struct order *order, struct mountctl_link *link)
{
	char reply[MOUNTCTL_TEXT_BYTES];

	if (order->force)
		link->limit_ns = FORCED_NS;
	if (!mountctl_ask(link, MOUNTCTL_COMMIT, reply)) {
		report(LOG_LEVEL_ERROR, order->path,
		       "the mount's process has not confirmed its last "
		       "changes; they may be lost");
		return false;
	}
	if (strncmp(reply, MOUNTCTL_FAILED, strlen(MOUNTCTL_FAILED)) == 0) {
		report(LOG_LEVEL_ERROR, order->path,
		       reply + strlen(MOUNTCTL_FAILED));
		return false;
	}
	if (strcmp(reply, MOUNTCTL_ENDED) == 0)
		mountctl_await_exit(link, EXIT_LIMIT_NS);
	return true;
}

/* The time limit of a hard mount counts again after the unmount. So it commits
 * first, however long that takes; a signal to this process leaves it mounted.
 */
static bool commit_if_hard(const struct order *order, struct mountctl_link link)
{
	if (order->force || order->lazy ||
	    !mountinfo_lists(link.settings, "hard"))
		return true;
	link.limit_ns = VALUE_DURATION_MAX_NS;
	return take_verdict(order, &link);
}

/* For this program, open(2) waits only a second for a node:
 * asker_cannot_wait(). A node that runs but is slow gets more tries. */
static int open_root(const char *path)
{
	int fd;
	int tries = OPEN_TRIES;

	do {
		fd = open(path, O_RDONLY | O_DIRECTORY);
	} while (fd < 0 && errno != ECONNRESET && errno != ENOTCONN &&
		 --tries > 0);
	return fd;
}

/* Every version commits its delegation at fsync(2) of a directory. Returns an
 * errno. A child does it, because the call may hang. */
static int fsync_root(const struct order *order)
{
	const pid_t child = fork();

	if (child == 0) {
		const int fd = open_root(order->path);

		_exit(fd >= 0 && fsync(fd) == 0 ? 0 : errno);
	}
	const int eno = await_child(child, order->force ? FORCED_NS : FSYNC_NS);

	return eno < 0 ? ETIMEDOUT : eno;
}

/* For a process that has no control socket here. */
static bool commit_through_mount(const struct order *order)
{
	const int eno = fsync_root(order);
	char text[MOUNTCTL_TEXT_BYTES];

	/* To remove a dead mount is the repair, and must not look failed. */
	if (eno == ENOTCONN || eno == ECONNABORTED) {
		report(LOG_LEVEL_WARN, order->path,
		       "the mount's process had died; changes that it had not "
		       "committed are lost");
		return true;
	}
	if (eno == 0)
		return true;
	snprintf(text, sizeof(text),
		 "cannot confirm that everything is committed: %s",
		 strerror(eno));
	report(LOG_LEVEL_ERROR, order->path, text);
	return false;
}

static void add_flag(struct order *order, char letter)
{
	if (strchr(order->flags, letter) == NULL)
		order->flags[strlen(order->flags)] = letter;
}

/* -i: no helper again. -c: no look at the mount; only root may. */
static const char *base_flags(void)
{
	return getuid() == 0 ? "-ic" : "-i";
}

bool unmount_detach(const char *path, const char *why)
{
	struct order order = {.path = path};

	strcpy(order.flags, base_flags());
	add_flag(&order, 'l');
	fprintf(stderr, "raftfs-mount: %s: %s\n", path, why);
	signal(SIGCHLD, SIG_DFL);
	return run_umount(&order);
}

/* As for a dead mount, this is the repair. Open files must not hinder it: they
 * can change nothing, and go on failing with EIO. */
static bool remove_stopped(struct order order, const char *reason)
{
	char text[MOUNTCTL_TEXT_BYTES];

	snprintf(text, sizeof(text), "the mount had stopped: %.1500s%s", reason,
		 strstr(reason, REQUEST_STOPS_UNSENT) != NULL
			 ? ""
			 : "; changes that it had not committed are lost");
	report(LOG_LEVEL_WARN, order.path, text);
	add_flag(&order, 'l');
	return run_umount(&order);
}

static bool unmount(const struct order *order, const struct mountinfo *info)
{
	char reason[MOUNTCTL_TEXT_BYTES];
	struct mountctl_link link;
	const enum mountctl_found found = mountctl_connect(info, &link);
	bool committed = false;

	if (found == MOUNTCTL_ANSWERS && mountctl_has_stopped(info, reason)) {
		mountctl_await_saving(&link, reason);
		close(link.fd);
		return remove_stopped(*order, reason);
	}
	if (found == MOUNTCTL_ABSENT)
		committed = commit_through_mount(order);
	else if (found == MOUNTCTL_SILENT)
		report(LOG_LEVEL_ERROR, order->path,
		       "the mount's process does not answer; its last changes "
		       "may not be committed");
	else
		committed = commit_if_hard(order, link);
	const bool unmounted =
		found == MOUNTCTL_ANSWERS
			? run_umount(order)
			: run_umount_of_silent(order, info->device);

	/* Also if the mount is busy: the host may be shutting down. */
	if (found == MOUNTCTL_ANSWERS) {
		committed = take_verdict(order, &link) && committed;
		close(link.fd);
	}
	return unmounted && committed;
}

static bool parse(int argc, char **argv, struct order *order)
{
	int letter;

	strcpy(order->flags, base_flags());
	while ((letter = getopt(argc, argv, ":flnrv")) != -1) {
		if (letter == '?')
			return false;
		add_flag(order, (char)letter);
	}
	order->force = strchr(order->flags, 'f') != NULL;
	order->lazy = strchr(order->flags, 'l') != NULL;
	order->path = argv[optind];
	return optind == argc - 1;
}

int unmount_main(int argc, char **argv)
{
	struct order order = {.path = NULL};
	struct mountinfo info;

	if (!parse(argc, argv, &order)) {
		fprintf(stderr, "usage: raftfs-mount -u [-flnrv] MOUNTPOINT\n");
		return EXIT_USAGE;
	}
	if (!mountinfo_find(order.path, &info)) {
		fprintf(stderr, "raftfs-mount: %s: not a mount of raftfs\n",
			order.path);
		return EXIT_FAILURE;
	}
	log_init("raftfs-mount", NULL);
	log_use_syslog();
	signal(SIGCHLD, SIG_DFL);
	order.path = info.path;
	return unmount(&order, &info) ? EXIT_SUCCESS : EXIT_FAILURE;
}
