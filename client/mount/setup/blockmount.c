/* Makes the loop device and its file, and calls mount(2). */
#include "client/mount/setup/blockmount.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "client/lib/raftfs.h"
#include "client/mount/base/mountstate.h"
#include "client/mount/base/sync_page.h"
#include "client/mount/setup/syncer.h"
#include "client/mount/setup/upgrade.h"
#include "client/mount/setup/watcher.h"
#include "common/check.h"
#include "common/os/mounts.h"

#define FIRST_FD   3  /* the background replaces the lower ones */
#define LOOP_TRIES 64 /* other programs may take the free device first */
#define DATA_BYTES 4096

/* The parts of a mount under construction; -1 for a missing descriptor. */
struct parts {
	const struct options *options;
	bool anonymous;
	char source[PATH_MAX];
	int control_fd; /* /dev/loop-control */
	/* The root of a private tmpfs. It has the node of the loop device,
	 * which the /dev of a container would lack, under the name `source`. */
	int nodes_fd;
	int syncer_fd; /* the socket to the first syncer */
	int file_mount_fd;
	int loop_fd;
	int fuse_fd;
	int eno; /* of mount(2) */
};

static void close_if_open(int fd)
{
	if (fd >= 0)
		close(fd);
}

/* Replaces `fd` by one from `least` on, which programs inherit. */
static int move_up(int fd, int least)
{
	const int moved = fd >= 0 ? fcntl(fd, F_DUPFD, least) : -1;

	close_if_open(fd);
	return moved;
}

/* Makes a mount that is in no mount table. `settings` has names and values in
 * turns, and ends with NULL; a flag has the value NULL. Returns the descriptor
 * of its root, or -1. */
static int mount_detached(const char *type, const char *const *settings)
{
	const int context = (int)syscall(SYS_fsopen, type, FSOPEN_CLOEXEC);
	bool is_set = context >= 0;
	int root = -1;

	for (; is_set && settings[0] != NULL; settings += 2)
		is_set = syscall(SYS_fsconfig, context,
				 settings[1] != NULL ? FSCONFIG_SET_STRING
						     : FSCONFIG_SET_FLAG,
				 settings[0], settings[1], 0) == 0;
	if (is_set && syscall(SYS_fsconfig, context, FSCONFIG_CMD_CREATE, NULL,
			      NULL, 0) == 0)
		root = (int)syscall(SYS_fsmount, context, FSMOUNT_CLOEXEC, 0);
	close_if_open(context);
	return root;
}

/* --- the loop device --- */

/* Mounts the file, and starts the first syncer. Linux closes the files of a
 * dead process from the highest number down. The last close of the loop device
 * waits for its writes, so the connection that answers them gets the higher
 * number. */
static bool mount_file(struct parts *parts)
{
	struct mountstate_sync *sync = &mountstate->head.sync;
	char fd[16], bytes[16];
	const char *const settings[] = {
		"fd",	       fd,	   "rootmode", "100000",   "user_id",
		"0",	       "group_id", "0",	       "max_read", bytes,
		"allow_other", NULL,	   NULL};

	/* This reserves the device's number. */
	parts->loop_fd = fcntl(parts->control_fd, F_DUPFD_CLOEXEC, FIRST_FD);
	if (parts->loop_fd < 0)
		return false;
	sync->file_fd = move_up(open("/dev/fuse", O_RDWR | O_NONBLOCK),
				parts->loop_fd + 1);
	snprintf(fd, sizeof(fd), "%d", sync->file_fd);
	snprintf(bytes, sizeof(bytes), "%u", SYNCER_WRITE_BYTES);
	parts->file_mount_fd = mount_detached("fuse", settings);
	return parts->file_mount_fd >= 0 &&
	       (parts->syncer_fd = syncer_start(-1)) >= 0;
}

/* Returns the open file, or -1. */
static int open_file(const struct parts *parts)
{
	char path[32];
	struct statx st;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", parts->file_mount_fd);
	/* Older kernels give the device the size that they know already. */
	if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_SIZE, &st) != 0)
		return -1;
	mountstate->head.sync.file_abort_fd =
		move_up(watcher_open_abort_file(
				makedev(st.stx_dev_major, st.stx_dev_minor)),
			FIRST_FD);
	return open(path, O_RDWR | O_CLOEXEC);
}

/* Nobody replaces the first syncer. If it dies, this closes the last descriptor
 * of its connection, and so ends all waits for the file. */
static void *guard_syncer(void *arg)
{
	const struct parts *parts = arg;
	struct pollfd syncer = {.fd = parts->syncer_fd};

	while (poll(&syncer, 1, -1) <= 0)
		continue;
	(void)dup2(parts->control_fd, mountstate->head.sync.file_fd);
	return NULL;
}

static dev_t find_device(int number)
{
	char path[48], text[32] = "";
	char *rest;

	snprintf(path, sizeof(path), "/sys/block/loop%d/dev", number);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd >= 0) {
		(void)!read(fd, text, sizeof(text) - 1);
		close(fd);
	}
	(void)strtoul(text, &rest, 10);
	/* With partitions, the minor number is a multiple of `number`. */
	return makedev(LOOP_MAJOR,
		       *rest == ':' ? (unsigned int)strtoul(rest + 1, NULL, 10)
				    : (unsigned int)number);
}

static const char *node_name(const struct parts *parts)
{
	return parts->source + strspn(parts->source, "/");
}

static void make_parents(const struct parts *parts)
{
	const char *name = node_name(parts);
	char parent[PATH_MAX];

	for (const char *slash = name; (slash = strchr(slash, '/')); slash++) {
		snprintf(parent, sizeof(parent), "%.*s", (int)(slash - name),
			 name);
		(void)mkdirat(parts->nodes_fd, parent, 0700);
	}
}

/* Returns the open device, or -1. */
static int attach_loop(const struct parts *parts, int file_fd)
{
	const struct loop_config config = {
		.fd = (uint32_t)file_fd,
		.info = {.lo_flags = LO_FLAGS_AUTOCLEAR,
			 .lo_file_name = "raftfs"}};
	const char *name = node_name(parts);

	for (int tries = 0; tries < LOOP_TRIES; tries++) {
		const int number = ioctl(parts->control_fd, LOOP_CTL_GET_FREE);

		(void)unlinkat(parts->nodes_fd, name, 0);
		if (number < 0 || mknodat(parts->nodes_fd, name, S_IFBLK | 0600,
					  find_device(number)) != 0)
			return -1;
		const int fd =
			openat(parts->nodes_fd, name, O_RDWR | O_CLOEXEC);

		if (fd >= 0 && ioctl(fd, LOOP_CONFIGURE, &config) == 0)
			return fd;
		const int eno = errno;

		close_if_open(fd);
		errno = eno;
		/* ENXIO: the device's last user is just giving it up. */
		if (eno != EBUSY && eno != ENXIO)
			return -1;
	}
	return -1;
}

static bool make_loop(struct parts *parts)
{
	const int file_fd = open_file(parts);

	if (file_fd < 0)
		return false;
	make_parents(parts);
	const int fd = attach_loop(parts, file_fd);
	const bool is_made = fd >= 0 && dup2(fd, parts->loop_fd) >= 0;
	const int eno = errno;

	CHECK(!is_made ||
	      lseek(fd, 0, SEEK_END) == (off_t)SYNC_PAGE_DEVICE_BYTES);
	close_if_open(fd);
	close(file_fd);
	errno = eno;
	return is_made;
}

/* --- mount(2) --- */

static void list_data(const struct parts *parts, char data[DATA_BYTES])
{
	char others[DATA_BYTES / 2];
	char *next = others;
	const bool checks =
		!parts->anonymous || (parts->options->others != NULL &&
				      mountinfo_lists(parts->options->others,
						      "default_permissions"));

	data += sprintf(data,
			"fd=%d,rootmode=40000,user_id=%u,group_id=%u%s,"
			"allow_other,max_read=%u,blksize=%d",
			parts->fuse_fd, getuid(), getgid(),
			checks ? ",default_permissions" : "",
			RAFTFS_WINDOW_BYTES, getpagesize());
	snprintf(others, sizeof(others), "%s",
		 parts->options->others != NULL ? parts->options->others : "");
	/* These are the labels of SELinux. */
	for (const char *option; (option = strsep(&next, ",")) != NULL;)
		if (strstr(option, "context=") != NULL)
			data += sprintf(data, ",%s", option);
}

/* The mount table shows the source as it is given, and the kernel takes it for
 * the path of the device. So this thread has a root or a working directory of
 * its own, in which that path leads to the node. */
static void *mount_by_source(void *arg)
{
	struct parts *parts = arg;
	const char *target = parts->options->mountpoint;
	const int target_fd = open(target, O_PATH | O_DIRECTORY | O_CLOEXEC);
	char data[DATA_BYTES];
	bool is_ready = target_fd >= 0 && unshare(CLONE_FS) == 0 &&
			fchdir(parts->nodes_fd) == 0;

	if (is_ready && parts->source[0] == '/') {
		is_ready = chroot(".") == 0 && fchdir(target_fd) == 0;
		target = ".";
	}
	list_data(parts, data);
	if (!is_ready || mount(parts->source, target, MOUNTS_RAFTFS_BLOCK,
			       parts->options->flags, data) != 0)
		parts->eno = errno;
	close_if_open(target_fd);
	return NULL;
}

static bool mount_on_loop(struct parts *parts)
{
	pthread_t thread;

	parts->fuse_fd = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	if (parts->fuse_fd < 0 ||
	    (errno = pthread_create(&thread, NULL, mount_by_source, parts)))
		return false;
	pthread_join(thread, NULL);
	errno = parts->eno;
	return parts->eno == 0;
}

/* --- all steps --- */

void blockmount_trim_source(char *source)
{
	for (size_t n = strlen(source); n > 1 && source[n - 1] == '/'; n--)
		source[n - 1] = '\0';
}

static bool needs_libfuse(const struct options *options)
{
	return (options->subtype != NULL &&
		strcmp(options->subtype, "raftfs") != 0) ||
	       (options->others != NULL &&
		(mountinfo_lists(options->others, "auto_unmount") ||
		 mountinfo_lists(options->others, "blkdev")));
}

static const char *explain(const char *what)
{
	static char text[128];

	snprintf(text, sizeof(text), "it cannot %s (%s)", what,
		 strerror(errno));
	return text;
}

static const char *construct(struct parts *parts)
{
	struct mountstate_sync *sync = &mountstate->head.sync;
	const char *const no_settings[] = {NULL};
	pthread_t guard;

	parts->control_fd = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
	if (parts->control_fd < 0)
		return explain("open /dev/loop-control");
	sync->namespace_fd =
		move_up(open(UPGRADE_NAMESPACE, O_RDONLY), FIRST_FD);
	parts->nodes_fd = mount_detached("tmpfs", no_settings);
	if (sync->namespace_fd < 0 || parts->nodes_fd < 0 ||
	    !mount_file(parts) ||
	    (errno = pthread_create(&guard, NULL, guard_syncer, parts)) != 0)
		return explain("serve a loop device");
	const char *obstacle =
		!make_loop(parts)	? explain("set a loop device up")
		: !mount_on_loop(parts) ? explain("mount a loop device")
					: NULL;

	pthread_cancel(guard);
	pthread_join(guard, NULL);
	return obstacle;
}

/* The first syncer goes on until the next one replaces it. */
static void keep(const struct parts *parts, int *context_fd)
{
	struct mountstate_sync *sync = &mountstate->head.sync;

	mountstate->head.fuse_fd = parts->fuse_fd;
	sync->timeout_ns = parts->options->timeout_ns;
	sync->loop_fd = parts->loop_fd;
	*context_fd = move_up((int)syscall(SYS_fspick, AT_FDCWD,
					   parts->options->mountpoint, 0),
			      FIRST_FD);
	(void)fcntl(*context_fd, F_SETFD, FD_CLOEXEC);
}

static void take_apart(const struct parts *parts)
{
	struct mountstate_sync *sync = &mountstate->head.sync;

	close_if_open(sync->file_fd);
	close_if_open(sync->file_abort_fd);
	close_if_open(sync->namespace_fd);
	close_if_open(parts->loop_fd);
	close_if_open(parts->fuse_fd);
	close_if_open(parts->syncer_fd);
}

const char *blockmount_mount(const struct options *options, bool anonymous,
			     int *context_fd)
{
	struct mountstate_sync *sync = &mountstate->head.sync;
	struct parts parts = {.options = options,
			      .anonymous = anonymous,
			      .nodes_fd = -1,
			      .syncer_fd = -1,
			      .file_mount_fd = -1,
			      .loop_fd = -1,
			      .fuse_fd = -1};

	if (geteuid() != 0)
		return "only root can have a loop device";
	if (needs_libfuse(options))
		return "subtype, blkdev and auto_unmount allow no loop device";
	if (mountstate_fd() < 0)
		return "it cannot share its state";
	options_name_source(options, parts.source);
	blockmount_trim_source(parts.source);
	sync->file_fd = sync->file_abort_fd = sync->namespace_fd = -1;
	const char *obstacle = construct(&parts);

	if (obstacle == NULL)
		keep(&parts, context_fd);
	else
		take_apart(&parts);
	close_if_open(parts.control_fd);
	close_if_open(parts.nodes_fd);
	close_if_open(parts.file_mount_fd);
	return obstacle;
}

/* --- a mount that runs --- */

bool blockmount_is_used(void)
{
	return mountstate->head.sync.loop_fd != 0;
}

/* An upgrade may have entered another namespace. */
void blockmount_keep_namespace(void)
{
	const int fd = blockmount_is_used()
			       ? open(UPGRADE_NAMESPACE, O_RDONLY | O_CLOEXEC)
			       : -1;

	if (fd < 0)
		return;
	(void)dup2(fd, mountstate->head.sync.namespace_fd);
	close(fd);
}

void blockmount_abort(void)
{
	(void)!write(mountstate->head.sync.file_abort_fd, "1", 1);
}

void blockmount_release(void)
{
	if (!blockmount_is_used())
		return;
	sync_page_end(SYNC_PAGE_ABORTED);
	close(mountstate->head.sync.file_fd);
}

/* The file system may stay for a lazy unmount. Without the syncer, a dirty page
 * would then fail, and the kernel would log that. */
void blockmount_close(void)
{
	(void)fdatasync(mountstate->head.sync.loop_fd);
	close(mountstate->head.sync.loop_fd);
}
