/* Asks for a hand-over, and checks the release of the mount that gives it. */
#include "client/mount/setup/upgrade.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/mountctl.h"
#include "client/mount/setup/options.h"
#include "common/units.h"
#include "common/version.h"

/* More than the mount's own limits for all steps. */
#define ANSWER_NS (45 * NS_PER_SEC)

#define RELEASE_BYTES 32

struct order {
	char request[MOUNTCTL_TEXT_BYTES];
	bool is_for_all;
	bool has_failed;
};

bool upgrade_own_program(char path[PATH_MAX])
{
	const ssize_t bytes = readlink("/proc/self/exe", path, PATH_MAX - 1);

	path[MAX(bytes, 0)] = '\0';
	return bytes > 0;
}

/* --- the old program's release --- */

/* Returns false if the program has no line of --version. */
static bool find_release(const char *program, size_t bytes,
			 char release[RELEASE_BYTES])
{
	static const char before[] = OPTIONS_BEFORE_RELEASE;
	static const char after[] = OPTIONS_AFTER_RELEASE;
	const char *const end = program + bytes;
	const char *at = program;

	while ((at = memmem(at, (size_t)(end - at), before, strlen(before)))) {
		at += strlen(before);
		const char *stop =
			memmem(at, MIN((size_t)(end - at), RELEASE_BYTES),
			       after, strlen(after));

		if (stop != NULL && *at >= '0' && *at <= '9') {
			snprintf(release, RELEASE_BYTES, "%.*s",
				 (int)(stop - at), at);
			return true;
		}
	}
	return false;
}

/* Neither the shared state nor the control socket names the release. The
 * program is read and not run, because its libraries may be gone: the upgrade
 * of a package or of a container replaces them. Returns an errno. */
static int read_release(pid_t mount, char release[RELEASE_BYTES])
{
	char path[32];
	struct stat st;

	snprintf(path, sizeof(path), "/proc/%d/exe", (int)mount);
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	/* A mount that forbids core dumps gives its program as the input. */
	if (fd < 0 && errno == EACCES)
		fd = dup(STDIN_FILENO);
	if (fd < 0)
		return errno;
	void *program = fstat(fd, &st) == 0
				? mmap(NULL, (size_t)st.st_size, PROT_READ,
				       MAP_PRIVATE, fd, 0)
				: MAP_FAILED;
	const int eno = errno;

	close(fd);
	if (program == MAP_FAILED)
		return eno;
	const bool is_found =
		find_release(program, (size_t)st.st_size, release);

	(void)munmap(program, (size_t)st.st_size);
	return is_found ? 0 : ENOEXEC;
}

bool upgrade_accepts(pid_t mount)
{
	char release[RELEASE_BYTES] = "";
	const int eno = read_release(mount, release);

	if (eno != 0)
		fprintf(stderr,
			"cannot read the mount's release from /proc/%d/exe: "
			"%s; unmount it and mount again\n",
			(int)mount, strerror(eno));
	else if (version_is_before(release, RAFTFS_OLDEST_PEER))
		fprintf(stderr,
			"the mount runs release %s, which is too old; unmount "
			"it and mount again, or upgrade it "
			"to " RAFTFS_OLDEST_PEER " first\n",
			release);
	else
		return true;
	return false;
}

/* --- the command --- */

static void fail(struct order *order, const char *path, const char *reason)
{
	fprintf(stderr, "raftfs-mount: %s: not upgraded: %s\n", path, reason);
	order->has_failed = true;
}

static bool ask_and_close(struct mountctl_link *link, const char *request,
			  char reply[MOUNTCTL_TEXT_BYTES])
{
	link->limit_ns = ANSWER_NS;
	const bool has_answered = mountctl_ask(link, request, reply);

	close(link->fd);
	return has_answered;
}

/* execve(2) closes the connection. The next one waits for whichever program
 * serves the mount then. */
static void upgrade(void *ctx, const struct mountinfo *info)
{
	struct order *order = ctx;
	char reply[MOUNTCTL_TEXT_BYTES];
	struct mountctl_link link;
	const enum mountctl_found found = mountctl_connect(info, &link);

	if (found == MOUNTCTL_ABSENT && order->is_for_all)
		return;
	if (found != MOUNTCTL_ANSWERS)
		fail(order, info->path,
		     "cannot reach the mount's process: it is dead, stopped, "
		     "another user's, or in another network namespace");
	else if (!ask_and_close(&link, order->request, reply) &&
		 (mountctl_connect(info, &link) != MOUNTCTL_ANSWERS ||
		  !ask_and_close(&link, MOUNTCTL_OUTCOME, reply)))
		fail(order, info->path, "the mount's process does not answer");
	else if (strncmp(reply, MOUNTCTL_FAILED, strlen(MOUNTCTL_FAILED)) == 0)
		fail(order, info->path, reply + strlen(MOUNTCTL_FAILED));
}

static bool make_request(struct order *order)
{
	char program[PATH_MAX];
	struct stat namespace;

	if (!upgrade_own_program(program) ||
	    stat(UPGRADE_NAMESPACE, &namespace) != 0)
		return false;
	return (size_t)snprintf(order->request, sizeof(order->request),
				MOUNTCTL_UPGRADE "%d %d %llu %s",
				order->is_for_all, (int)getpid(),
				(unsigned long long)namespace.st_ino,
				program) < sizeof(order->request);
}

int upgrade_main(int argc, char **argv)
{
	struct order order = {.is_for_all = argc == 1};
	struct mountinfo info;

	if (argc > 1 && argv[1][0] == '-') {
		fprintf(stderr,
			"usage: raftfs-mount --upgrade [MOUNTPOINT...]\n");
		return EXIT_USAGE;
	}
	if (!make_request(&order) ||
	    (order.is_for_all && !mountinfo_each(upgrade, &order))) {
		fprintf(stderr, "raftfs-mount: --upgrade needs /proc\n");
		return EXIT_FAILURE;
	}
	for (int i = 1; i < argc; i++) {
		if (mountinfo_find(argv[i], &info))
			upgrade(&order, &info);
		else
			fail(&order, argv[i], "not a mount of raftfs");
	}
	return order.has_failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
