/* Sets and clears the immutable flag of a mount point: ioctl_iflags(2). */
#include "client/mount/setup/guard.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>
#include <unistd.h>

#define EXIT_USAGE 2
/* Marks the flag as ours. Like the flag, it outlasts a power cut. */
#define MARK "trusted.raftfs.guard"

static bool set_guard(int fd)
{
	int flags = 0;

	if (ioctl(fd, FS_IOC_GETFLAGS, &flags) != 0)
		return false;
	if (flags & FS_IMMUTABLE_FL)
		return true;
	flags |= FS_IMMUTABLE_FL;
	return fsetxattr(fd, MARK, "1", 1, 0) == 0 &&
	       ioctl(fd, FS_IOC_SETFLAGS, &flags) == 0;
}

static bool clear_guard(int fd)
{
	int flags = 0;

	if (fgetxattr(fd, MARK, NULL, 0) < 0)
		return errno == ENODATA || errno == ENOTSUP;
	if (ioctl(fd, FS_IOC_GETFLAGS, &flags) != 0)
		return false;
	flags &= ~FS_IMMUTABLE_FL;
	return ioctl(fd, FS_IOC_SETFLAGS, &flags) == 0 &&
	       fremovexattr(fd, MARK) == 0;
}

int guard_main(int argc, char **argv)
{
	const bool on = argc == 2 && strcmp(argv[1], "on") == 0;

	if (!on && (argc != 2 || strcmp(argv[1], "off") != 0)) {
		fprintf(stderr, "usage: raftfs-mount --guard on|off\n");
		return EXIT_USAGE;
	}
	const int fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const bool done = fd >= 0 && (on ? set_guard(fd) : clear_guard(fd));

	if (!done)
		fprintf(stderr,
			"raftfs-mount: cannot %s the immutable flag of the "
			"mount point: %s; %s\n",
			on ? "set" : "clear", strerror(errno),
			on ? "programs can write to the local disk there"
			   : "unmount, and run \"chattr -i\" on it");
	if (fd >= 0)
		close(fd);
	return done ? EXIT_SUCCESS : EXIT_FAILURE;
}
