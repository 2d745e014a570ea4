/* Reads the system call and the capabilities of another thread. */
#include "client/mount/base/caller.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ARGUMENTS	4u
#define SLEEP_TRIES	2000u
#define SLEEP_PERIOD_US 1000u

static ssize_t read_proc(pid_t thread, const char *file, uint64_t offset,
			 char *text, size_t room)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)thread, file);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return -1;
	const ssize_t bytes = pread(fd, text, room - 1, (off_t)offset);

	close(fd);
	text[bytes > 0 ? bytes : 0] = '\0';
	return bytes;
}

/* Returns the number of the call, or -1. The thread may have lost its processor
 * after it queued the request. Linux shows the call only once it sleeps. */
static long read_call(pid_t thread, uint64_t arguments[ARGUMENTS])
{
	char text[256], *next;

	for (unsigned int tries = 0;; tries++) {
		if (tries == SLEEP_TRIES ||
		    read_proc(thread, "syscall", 0, text, sizeof(text)) <= 0)
			return -1;
		if (strcmp(text, "running\n") != 0)
			break;
		usleep(SLEEP_PERIOD_US);
	}
	const long number = strtol(text, &next, 10);

	for (size_t i = 0; i < ARGUMENTS; i++)
		arguments[i] = strtoull(next, &next, 16);
	return number;
}

static bool path_ends_with(pid_t thread, uint64_t address, const char *name)
{
	char path[PATH_MAX];

	if (read_proc(thread, "mem", address, path, sizeof(path)) <= 0)
		return false;
	for (size_t n = strlen(path); n > 0 && path[n - 1] == '/'; n--)
		path[n - 1] = '\0';
	const char *slash = strrchr(path, '/');

	return strcmp(slash != NULL ? slash + 1 : path, name) == 0;
}

bool caller_is_renaming(pid_t thread, const char *name)
{
	uint64_t arguments[ARGUMENTS] = {0};

	switch (read_call(thread, arguments)) {
#ifdef SYS_rename
	case SYS_rename:
		return path_ends_with(thread, arguments[0], name) ||
		       path_ends_with(thread, arguments[1], name);
#endif
#ifdef SYS_renameat
	case SYS_renameat:
#endif
	case SYS_renameat2:
		return path_ends_with(thread, arguments[1], name) ||
		       path_ends_with(thread, arguments[3], name);
	default:
		return false;
	}
}

bool caller_overrides_modes(pid_t thread)
{
	struct __user_cap_header_struct header = {
		.version = _LINUX_CAPABILITY_VERSION_3,
		.pid = thread,
	};
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{0}};

	return thread != 0 && syscall(SYS_capget, &header, sets) == 0 &&
	       (sets[0].effective & CAP_TO_MASK(CAP_DAC_OVERRIDE));
}
