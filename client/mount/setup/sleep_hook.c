/* The hook's orders to the mounts, and the check that a mount will get them. */
#include "client/mount/setup/sleep_hook.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/mountctl.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/session/leases.h"

#define EXIT_USAGE 2
#define HOOK	   "/usr/lib/systemd/system-sleep/raftfs"

/* Between the hook and the suspend, systemd waits up to 90 s for other hooks,
 * and the kernel syncs all disks. */
#define PAUSE_NS (300 * NS_PER_SEC)

int sleep_hook_main(int argc, char **argv)
{
	const bool is_before = argc == 2 && strcmp(argv[1], "pre") == 0;
	char order[MOUNTCTL_TEXT_BYTES];

	if (!is_before && (argc != 2 || strcmp(argv[1], "post") != 0)) {
		fprintf(stderr, "usage: raftfs-mount --sleep pre|post\n");
		return EXIT_USAGE;
	}
	snprintf(order, sizeof(order), MOUNTCTL_PAUSE "%" PRId64 " %" PRId64,
		 clock_slewed_boot_ns(), is_before ? PAUSE_NS : 0);
	/* systemd may have frozen the mounts of users. These lend no more, so
	 * their timeouts are over at the limit. */
	if (mountctl_ask_all(order, is_before ? LEASES_LAPSE_NS : 0))
		return EXIT_SUCCESS;
	perror("raftfs-mount: cannot list the mounts in /proc/net/unix");
	return EXIT_FAILURE;
}

/* A kernel without power management lacks the file. Without sysfs nothing is
 * known. */
static bool may_suspend(void)
{
	FILE *states = fopen("/sys/power/state", "re");

	if (states == NULL)
		return errno != ENOENT || access("/sys/kernel", F_OK) != 0;
	const bool has_state = isalpha(fgetc(states));

	(void)fclose(states);
	return has_state;
}

/* Only root may look at /proc/1/ns/net, but each namespace has its own inode
 * for this file. */
static bool shares_network_with_init(void)
{
	struct stat own, init;

	return stat("/proc/self/net/unix", &own) == 0 &&
	       stat("/proc/1/net/unix", &init) == 0 &&
	       own.st_ino == init.st_ino;
}

const char *sleep_hook_why_missed(bool has_socket)
{
	if (!may_suspend())
		return NULL;
	if (access("/run/systemd/system", F_OK) != 0)
		return "no systemd runs here to call the sleep hook";
	if (access("/run/systemd/container", F_OK) == 0)
		return "the sleep hook of a container is never called";
	if (access(HOOK, X_OK) != 0)
		return HOOK " is not installed";
	if (!shares_network_with_init())
		return "the sleep hook reaches only the network namespace of "
		       "process 1";
	return has_socket ? NULL : "the sleep hook needs the control socket";
}
