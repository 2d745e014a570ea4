/* fsync(2) of the directory that a path stands in, and files replaced durably.
 */
#include "common/os/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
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
