/* The readers' lock on the file of the clock page, which tells timesyncd that a
 * program uses the clock (raftfs-clockpage(5)).
 *
 * Readers cannot write to the page, so they take a shared lock. It belongs to
 * the open file, which the mapping keeps: it ends with munmap(2) or with the
 * process. Nobody takes the exclusive lock, so nobody waits.
 */
#ifndef RAFTFS_SHM_CLOCKUSE_H
#define RAFTFS_SHM_CLOCKUSE_H

#include <fcntl.h>
#include <stdbool.h>

/* The offset of the locked byte: the first byte of clockpage.seq. */
#define CLOCKUSE_AT 64

/* Takes a shared lock on the clock's file, which tells timesyncd that a program
 * uses the clock. A failure is ignored: the clock's error bound is then still
 * correct, but may be wider. */
static inline void clockuse_mark(int fd)
{
	struct flock lock = {
		.l_type = F_RDLCK, .l_start = CLOCKUSE_AT, .l_len = 1};

	(void)fcntl(fd, F_OFD_SETLK, &lock);
}

static inline bool clockuse_is_marked(int fd)
{
	struct flock lock = {
		.l_type = F_WRLCK, .l_start = CLOCKUSE_AT, .l_len = 1};

	return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_RDLCK;
}

#endif
