/* fsync(2) of the directory that a path stands in, and files replaced durably.
 */
#include "common/os/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

int directory_sync_of(const char *path)
{
	char copy[PATH_MAX];
	int fd, failed;

	if (snprintf(copy, sizeof(copy), "%s", path) >= (int)sizeof(copy)) {
		errno = ENAMETOOLONG;
		return -1;
	}
	fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	failed = fsync(fd);
	close(fd);
	return failed;
}

int directory_replace_file(const char *path, const void *data, size_t bytes)
{
	char temporary[PATH_MAX];
	int fd, failed;

	snprintf(temporary, sizeof(temporary), "%s.tmp", path);
	/* root may write into a directory of the daemons' user. */
	fd = open(temporary,
		  O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return -1;
	errno = ENOSPC; /* a short write does not set it */
	failed = write(fd, data, bytes) != (ssize_t)bytes || fsync(fd) != 0 ||
		 rename(temporary, path) != 0 || directory_sync_of(path) != 0;
	close(fd);
	return failed ? -1 : 0;
}

uint64_t directory_identity(const char *path)
{
	struct statx st;

	if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) != 0)
		return 0;
	const uint64_t born_ns =
		st.stx_mask & STATX_BTIME
			? (uint64_t)st.stx_btime.tv_sec * 1000000000u +
				  st.stx_btime.tv_nsec
			: 0;

	return (st.stx_ino * UINT64_C(0x9e3779b97f4a7c15) + born_ns) << 1;
}
