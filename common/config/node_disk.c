/* Tells the errors of a disk from those of a path or a permission. */
#include "common/config/node_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/os/mounts.h"

/* ext4 and XFS report damage as EUCLEAN or EBADMSG. */
static bool is_failure(int error)
{
	return error == EIO || error == EROFS || error == EUCLEAN ||
	       error == EBADMSG || error == ENXIO || error == ENODEV;
}

static bool is_lack_of_room(int error)
{
	return error == ENOSPC || error == EDQUOT;
}

/* After an error, ext4 may refuse writes without marking the mount read-only.
 * Opening a file for writing shows that, and changes nothing. */
static int open_for_writing(const char *dir, const char *name)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	const int fd =
		open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return is_failure(errno) ? errno : 0;
	close(fd);
	return 0;
}

/* After a shutdown, ext4 still answers access(2) and stat(2) from its cache,
 * but refuses getxattr(2). */
static int ask(const char *dir)
{
	if (access(dir, W_OK) != 0 && is_failure(errno))
		return errno;
	if (getxattr(dir, "user.raftfs", NULL, 0) < 0 && is_failure(errno))
		return errno;
	/* One of them is in data_dir, the other in raftd's folder. */
	const int error = open_for_writing(dir, "raftd.lock");

	return error != 0 ? error : open_for_writing(dir, "hardstate");
}

static int try_write(const char *dir)
{
	static const char block[4096] = "raftfs";
	int error = ask(dir);

	if (error != 0)
		return error;
	const int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

	if (fd < 0 || write(fd, block, sizeof(block)) < 0 || fsync(fd) != 0)
		error = errno;
	if (fd >= 0)
		close(fd);
	return is_failure(error) || is_lack_of_room(error) ? error : 0;
}

static void test_dirs(const char *data_dir, int (*test)(const char *dir),
		      struct node_disk_fault *fault)
{
	static const char *const folders[] = {"", "/raftd", "/storaged"};

	*fault = (struct node_disk_fault){};
	for (size_t i = 0;
	     i < sizeof(folders) / sizeof(*folders) && fault->error == 0; i++) {
		snprintf(fault->dir, sizeof(fault->dir), "%s%s", data_dir,
			 folders[i]);
		fault->error = test(fault->dir);
	}
}

void node_disk_ask(const char *data_dir, struct node_disk_fault *fault)
{
	test_dirs(data_dir, ask, fault);
}

void node_disk_try(const char *data_dir, struct node_disk_fault *fault)
{
	test_dirs(data_dir, try_write, fault);
}

bool node_disk_is_full(const struct node_disk_fault *fault)
{
	return is_lack_of_room(fault->error);
}

/* A failed disk may refuse stat(2), so the path decides, and not st_dev. */
void node_disk_device(const char *dir, char device[NODE_DISK_DEVICE_BYTES])
{
	char real[PATH_MAX];
	const char *path = realpath(dir, real) != NULL ? real : dir;
	struct mounts_entry each;
	struct mounts mounts;
	size_t best_bytes = 0;

	device[0] = '\0';
	mounts_open(&mounts, MOUNTS_OWN);
	while (mounts_next(&mounts, &each)) {
		const size_t bytes =
			strcmp(each.path, "/") == 0 ? 0 : strlen(each.path);

		if (bytes < best_bytes ||
		    strncmp(path, each.path, bytes) != 0 ||
		    (path[bytes] != '/' && path[bytes] != '\0'))
			continue;
		best_bytes = bytes;
		snprintf(device, NODE_DISK_DEVICE_BYTES, "%s", each.source);
	}
	mounts_close(&mounts);
}
