/* LD_PRELOAD: a disk with a bad block. BAD_BLOCK is "INODE START END". Each
 * pread() that touches those bytes fails as a whole, as it may on a share. */
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t bad_pread(int fd, void *data, size_t bytes, off_t at) __asm__("pread");
ssize_t bad_pread64(int fd, void *data, size_t bytes,
		    off_t at) __asm__("pread64");

ssize_t bad_pread(int fd, void *data, size_t bytes, off_t at)
{
	const char *block = getenv("BAD_BLOCK");
	intmax_t start, end;
	struct stat file;
	uintmax_t ino;

	if (block != NULL &&
	    sscanf(block, "%ju %jd %jd", &ino, &start, &end) == 3 && at < end &&
	    at + (off_t)bytes > start && fstat(fd, &file) == 0 &&
	    file.st_ino == ino) {
		errno = EIO;
		return -1;
	}
	return syscall(SYS_pread64, fd, data, bytes, at);
}

ssize_t bad_pread64(int fd, void *data, size_t bytes, off_t at)
{
	return bad_pread(fd, data, bytes, at);
}
