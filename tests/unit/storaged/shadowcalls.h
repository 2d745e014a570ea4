/* Puts tests/unit/storaged/shadowdisk.h between a test program and the kernel,
 * both for the program's own code and for its shared libraries. Include it in
 * only one file of the program. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_SHADOWCALLS_H
#define RAFTFS_TESTS_UNIT_STORAGED_SHADOWCALLS_H

#include <unistd.h>

#include "tests/unit/storaged/shadowdisk.h"

ssize_t pwrite(int fd, const void *data, size_t bytes, off_t offset)
{
	return shadow_pwrite(fd, data, bytes, offset);
}

ssize_t pwrite64(int fd, const void *data, size_t bytes, off64_t offset)
{
	return shadow_pwrite(fd, data, bytes, offset);
}

ssize_t write(int fd, const void *data, size_t bytes)
{
	return shadow_write(fd, data, bytes);
}

ssize_t writev(int fd, const struct iovec *iov, int count)
{
	return shadow_writev(fd, iov, count);
}

int ftruncate(int fd, off_t bytes)
{
	return shadow_ftruncate(fd, bytes);
}

int ftruncate64(int fd, off64_t bytes)
{
	return shadow_ftruncate(fd, bytes);
}

int fsync(int fd)
{
	return shadow_fsync(fd);
}

int fdatasync(int fd)
{
	return shadow_fsync(fd);
}

#endif
