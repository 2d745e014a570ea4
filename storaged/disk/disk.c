/* Loops around pread and pwrite, and the write-sync-rename-sync dance. */
#include "storaged/disk/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/os/sectors.h"
#include "common/units.h"

/* Linux cuts longer advice to the read-ahead size of the device. */
#define PREFETCH_BYTES ((off_t)128 * 1024)
/* With more under way, syncs of the log would wait behind these reads. */
#define PREFETCH_AHEAD_BYTES (32 * PREFETCH_BYTES)
#define SPARE_INODES_MIN     4096u

enum rfs_err disk_open_dir(int dir_fd, const char *name, int *fd)
{
	bool made = mkdirat(dir_fd, name, 0700) == 0;

	if (!made && errno != EEXIST) {
		log_errno("make directory %s", name);
		return rfs_err_from_errno(errno);
	}
	int opened = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (opened < 0) {
		log_errno("open directory %s", name);
		return rfs_err_from_errno(errno);
	}
	/* A new name is durable only once its parent is. */
	if (made && dir_fd != AT_FDCWD && fsync(dir_fd) != 0) {
		log_errno("sync the parent of %s", name);
		close(opened);
		return RFS_ERR_IO;
	}
	*fd = opened;
	return RFS_ERR_OK;
}

int disk_open_uncached(int dir_fd, const char *name)
{
	const int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC | O_DIRECT);

	return fd < 0 && errno == EINVAL
		       ? openat(dir_fd, name, O_RDONLY | O_CLOEXEC)
		       : fd;
}

enum rfs_err disk_write(int fd, const void *data, size_t bytes, uint64_t offset)
{
	const char *at = data;

	while (bytes > 0) {
		ssize_t n = sectors_pwrite(fd, at, bytes, (off_t)offset);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return rfs_err_from_errno(errno);
		at += n;
		bytes -= (size_t)n;
		offset += (uint64_t)n;
	}
	return RFS_ERR_OK;
}

enum rfs_err disk_read(int fd, void *data, size_t bytes, uint64_t offset)
{
	char *at = data;

	while (bytes > 0) {
		ssize_t n = sectors_pread(fd, at, bytes, (off_t)offset);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return RFS_ERR_IO;
		if (n == 0)
			return RFS_ERR_CORRUPT;
		at += n;
		bytes -= (size_t)n;
		offset += (uint64_t)n;
	}
	return RFS_ERR_OK;
}

enum rfs_err disk_load(int dir_fd, const char *name, void *data, size_t size,
		       size_t *bytes)
{
	int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC);

	if (fd < 0 && errno == ENOENT)
		return RFS_ERR_NOENT;
	if (fd < 0) {
		log_errno("open %s", name);
		return RFS_ERR_IO;
	}
	ssize_t n = sectors_pread(fd, data, size, 0);
	if (n < 0)
		log_errno("read %s", name);
	else
		*bytes = (size_t)n;
	close(fd);
	return n < 0 ? RFS_ERR_IO : RFS_ERR_OK;
}

enum rfs_err disk_replace(int dir_fd, const char *name, const void *data,
			  size_t bytes)
{
	char temporary[64];
	enum rfs_err err;

	snprintf(temporary, sizeof(temporary), "%s.tmp", name);
	int fd = openat(dir_fd, temporary,
			O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0) {
		log_errno("create %s", temporary);
		return rfs_err_from_errno(errno);
	}
	err = disk_write(fd, data, bytes, 0);
	if (err == RFS_ERR_OK &&
	    (fsync(fd) != 0 || renameat(dir_fd, temporary, dir_fd, name) != 0 ||
	     fsync(dir_fd) != 0))
		err = rfs_err_from_errno(errno);
	if (err != RFS_ERR_OK) {
		log_errno("replace %s", name);
		unlinkat(dir_fd, temporary, 0);
	}
	close(fd);
	return err;
}

uint64_t disk_unused_bytes(int fd)
{
	struct statvfs st;

	if (fstatvfs(fd, &st) != 0)
		return 0;
	return (uint64_t)st.f_bavail * st.f_frsize;
}

/* Btrfs counts no inodes. */
static bool inodes_limit(const struct statvfs *st)
{
	return st->f_files > 0 &&
	       st->f_favail < (uint64_t)st->f_bavail * st->f_frsize / MIB;
}

uint64_t disk_free_bytes(int fd)
{
	struct statvfs st;

	if (fstatvfs(fd, &st) != 0)
		return 0;
	return inodes_limit(&st) ? (uint64_t)st.f_favail * MIB
				 : (uint64_t)st.f_bavail * st.f_frsize;
}

bool disk_lacks_inodes(int fd)
{
	struct statvfs st;

	return fstatvfs(fd, &st) == 0 && inodes_limit(&st);
}

bool disk_has_spare_inodes(int fd)
{
	struct statvfs st;

	return fstatvfs(fd, &st) == 0 &&
	       (st.f_files == 0 || st.f_favail >= SPARE_INODES_MIN);
}

bool disk_frees_late(int fd)
{
	struct statfs st;

	return fstatfs(fd, &st) == 0 && st.f_type == BTRFS_SUPER_MAGIC;
}

void disk_keep_room(int fd, uint64_t end, uint64_t bytes, uint64_t *room_end)
{
	/* In steps: a file system may refuse all if it lacks a part. */
	const uint64_t step = bytes / DISK_ROOM_STEPS;

	if (*room_end < end)
		*room_end = end;
	while (step > 0 && *room_end + step <= end + bytes &&
	       fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)*room_end,
			 (off_t)step) == 0)
		*room_end += step;
}

DIR *disk_list(int dir_fd)
{
	const int fd = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);

	if (!dir && fd >= 0)
		close(fd);
	return dir;
}

/* Blocks that are reserved for root are neither used nor free. */
uint64_t disk_total_bytes(int fd)
{
	struct statvfs st;

	if (fstatvfs(fd, &st) != 0)
		return 0;
	const uint64_t reserved =
		st.f_bfree > st.f_bavail ? st.f_bfree - st.f_bavail : 0;

	return (st.f_blocks - reserved) * st.f_frsize;
}

bool disk_prefetch(int fd, bool (*go_on)(void *ctx), void *ctx)
{
	struct stat st;
	uint8_t byte;

	if (fstat(fd, &st) != 0)
		return true;
	for (off_t at = 0; at < st.st_size; at += PREFETCH_BYTES) {
		(void)posix_fadvise(fd, at, PREFETCH_BYTES,
				    POSIX_FADV_WILLNEED);
		if (at < PREFETCH_AHEAD_BYTES)
			continue;
		if (sectors_pread(fd, &byte, 1, at - PREFETCH_AHEAD_BYTES) < 0)
			break;
		if (go_on && at % PREFETCH_AHEAD_BYTES == 0 && !go_on(ctx))
			return false;
	}
	return true;
}
