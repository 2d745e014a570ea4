/* Shared by the programs of `make bench-races`. */
#ifndef RAFTFS_TESTS_BENCH_RACES_H
#define RAFTFS_TESTS_BENCH_RACES_H

#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "tests/system/programs/blocks.h"
#include "tests/system/programs/kernelknows.h"

#define WARM_MAX_NS (20 * NS_PER_SEC)

/* Descriptors of the same directory or file, through both mounts. */
struct both {
	/* through the mount under test; `there` is through the other mount */
	int here;
	int there;
};

static inline void must(bool done, const char *doing)
{
	if (done)
		return;
	fprintf(stderr, "%s: cannot %s: %s\n", program_invocation_short_name,
		doing, strerror(errno));
	exit(1);
}

static inline int must_open(int at, const char *path, int flags)
{
	int fd = openat(at, path, flags, 0644);

	must(fd >= 0, "open a file");
	return fd;
}

static inline pthread_t start_thread(void *(*run)(void *), void *arg)
{
	pthread_t thread;

	errno = pthread_create(&thread, NULL, run, arg);
	must(errno == 0, "start a thread");
	return thread;
}

/* Binds this thread to one processor. races.sh keeps the mounts on processor
 * 0. */
static inline void stay_on(int processor)
{
	cpu_set_t set;

	CPU_ZERO(&set);
	CPU_SET(processor, &set);
	must(sched_setaffinity(0, sizeof(set), &set) == 0,
	     "choose a processor");
}

/* Uses up inode numbers, so that the next file's number lies in a new block of
 * numbers. A mount gets the right to cache inodes (a lease) for a whole block
 * at once. So recalls of earlier files' leases do not affect the next file. */
static inline void begin_block(const char *node, int dir)
{
	static struct raftfs *fs;
	static struct stat empty;

	if (fs == NULL)
		must(mkdirat(dir, "empty", 0755) == 0 &&
			     fstatat(dir, "empty", &empty, 0) == 0 &&
			     raftfs_open(node, &fs) == RFS_ERR_OK,
		     "reach the node");
	if (!blocks_skip(fs, empty.st_ino)) {
		fprintf(stderr, "cannot skip inode numbers: %s\n",
			raftfs_reason());
		exit(1);
	}
}

/* Waits until the kernel has cached the attributes of `path`, relative to each
 * directory in `fds`. It calls stat repeatedly to achieve that. With 100 or
 * more descriptors, it returns when about nine in ten are cached. It exits the
 * program after WARM_MAX_NS. */
static inline void await_lent(const int *fds, int count, const char *path)
{
	const int64_t until_ns = clock_raw_ns() + WARM_MAX_NS;

	for (;; usleep(20000)) {
		int known = 0;

		for (int i = 0; i < count; i++)
			known += kernel_knows(fds[i], path);
		if (known >= count - count / 100 * 10)
			return;
		errno = ETIMEDOUT;
		must(clock_raw_ns() < until_ns, "get leases");
	}
}

#endif
