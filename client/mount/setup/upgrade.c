/* The caller's side of a hand-over. */
#include "client/mount/setup/upgrade.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/mountctl.h"
#include "client/mount/setup/options.h"
#include "common/units.h"

/* More than the mount's own limits for all steps. */
#define ANSWER_NS (45 * NS_PER_SEC)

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
