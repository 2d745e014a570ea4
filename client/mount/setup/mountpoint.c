/* Checks a mount point, and compares a mount on it with the wanted one. */
#include "client/mount/setup/mountpoint.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "client/mount/base/subdir.h"
#include "client/mount/setup/mountflags.h"

#define LOCK_STEP_US 10000
#define LOCK_STEPS   500

/* With these arguments the kernel answers by itself. */
dev_t mountpoint_device(const char *path)
{
	struct statx st;

	return statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, 0, &st) == 0
		       ? makedev(st.stx_dev_major, st.stx_dev_minor)
		       : 0;
}

/* Whoever has started such a mount takes it for dead. */
static bool is_detached(const char *mountpoint)
{
	struct mountctl_link link;
	struct mountinfo info;

	if (!mountinfo_find(mountpoint, &info) ||
	    mountctl_connect(&info, &link) != MOUNTCTL_ANSWERS)
		return false;
	close(link.fd);
	return mountinfo_lists(link.settings, MOUNTCTL_DETACHED);
}

/* Says so, if the mount there has stopped. */
static bool refuse_if_stopped(const char *mountpoint)
{
	char reason[MOUNTCTL_TEXT_BYTES];
	struct mountinfo info;

	if (!mountinfo_find(mountpoint, &info) ||
	    !mountctl_has_stopped(&info, reason))
		return false;
	fprintf(stderr,
		"raftfs-mount: %s: the mount there has stopped: %s; remove it "
		"first with: umount %s\n",
		mountpoint, reason, mountpoint);
	return true;
}

int mountpoint_find(struct options *options)
{
	char *arg = options->mountpoint;
	struct statx st;
	/* With attr_timeout, the kernel would answer for a dead mount. */
	const bool found = statx(AT_FDCWD, arg, AT_STATX_FORCE_SYNC,
				 STATX_BASIC_STATS, &st) == 0;
	const int eno = found ? 0 : errno;

	if (eno == EIO && refuse_if_stopped(arg))
		return EXIT_FAILURE;
	options->mountpoint = NULL;
	if (eno == ENOTCONN)
		fprintf(stderr,
			"raftfs-mount: %s: the process of an earlier mount has "
			"died; remove that mount with: fusermount3 -u %s\n",
			arg, arg);
	else if (found && is_detached(arg))
		fprintf(stderr,
			"raftfs-mount: %s: the process of an earlier mount has "
			"died, and that mount goes on in the background; use "
			"it, or remove it with: fusermount3 -u %s\n",
			arg, arg);
	else if (found && !S_ISDIR(st.stx_mode))
		fprintf(stderr, "raftfs-mount: %s: not a directory\n", arg);
	else if ((options->mountpoint = realpath(arg, NULL)) == NULL)
		fprintf(stderr, "raftfs-mount: %s: %s\n", arg, strerror(errno));
	free(arg);
	return options->mountpoint == NULL ? EXIT_USAGE : EXIT_SUCCESS;
}

/* The kernel may add flags, as nosuid for a user. It shows the rule for access
 * times only if root has mounted. */
static bool has_flags(const struct mountinfo *info, unsigned long wanted)
{
	const unsigned long shown = mountflags_shown(info->options);

	wanted &=
		~(unsigned long)(MS_RELATIME | MS_STRICTATIME | MS_NODIRATIME);
	return (shown & (wanted | MS_RDONLY | MS_NOEXEC)) == wanted;
}

static bool has_settings(const char *settings, const struct options *options)
{
	char list[MOUNTCTL_TEXT_BYTES];
	char *next = list;

	options_list_settings(options, true, list);
	for (const char *option; (option = strsep(&next, ",")) != NULL;) {
		const bool is_in_source = options->typed != NULL &&
					  strcmp(option, "subdir=/") == 0;

		if (*option != '\0' && !is_in_source &&
		    !mountinfo_lists(settings, option))
			return false;
	}
	return true;
}

/* Returns why the mount cannot stand for the wanted one, or NULL. */
static const char *find_difference(const struct mountinfo *info,
				   const struct options *options)
{
	struct mountctl_link link;
	char source[PATH_MAX];
	struct statx st;

	options_name_source(options, source);
	if (!info->is_whole || strcmp(info->source, source) != 0)
		return "from another source";
	if (options->foreground || options->debug)
		return "by another process";
	if (statx(AT_FDCWD, info->path, AT_STATX_FORCE_SYNC, STATX_BASIC_STATS,
		  &st) != 0)
		return "but that mount does not work";
	if (subdir_root() != RAFTFS_ROOT_INO && st.stx_ino != subdir_root())
		return "from another directory";
	if (mountctl_connect(info, &link) != MOUNTCTL_ANSWERS)
		return "with unknown options";
	close(link.fd);
	return has_flags(info, options->flags) &&
			       has_settings(link.settings, options)
		       ? NULL
		       : "with other options";
}

bool mountpoint_is_free(const struct options *options, int *status)
{
	const char *path = options->mountpoint;
	const dev_t device = mountpoint_device(path);
	struct mountinfo info;

	/* The table also has mounts that a mount on a parent hides. */
	if (!mountinfo_find(path, &info) ||
	    (device != 0 && device != info.device))
		return true;
	const char *difference = find_difference(&info, options);

	if (difference == NULL)
		fprintf(stderr, "raftfs-mount: %s: already mounted\n", path);
	else
		fprintf(stderr,
			"raftfs-mount: %s: already mounted, %s; unmount it "
			"first\n",
			path, difference);
	*status = difference == NULL ? EXIT_SUCCESS : EXIT_FAILURE;
	return false;
}

/* Any reader of the directory can hold this lock, so the wait has a limit. */
int mountpoint_lock(const char *path)
{
	const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	for (int i = 0; fd >= 0 && i < LOCK_STEPS; i++) {
		if (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK)
			break;
		usleep(LOCK_STEP_US);
	}
	return fd;
}
