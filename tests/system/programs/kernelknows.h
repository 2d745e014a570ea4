/* Tells whether the kernel answers a stat from its cache, without asking the
 * FUSE mount. */
#ifndef RAFTFS_TESTS_SYSTEM_PROGRAMS_KERNELKNOWS_H
#define RAFTFS_TESTS_SYSTEM_PROGRAMS_KERNELKNOWS_H

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <sys/resource.h>
#include <sys/stat.h>

static inline long thread_switches(void)
{
	struct rusage usage;

	getrusage(RUSAGE_THREAD, &usage);
	return usage.ru_nvcsw + usage.ru_nivcsw;
}

/* Returns true if stat causes no context switch; a thread that waits for a FUSE
 * request always has one. The first stat does not count, because after a read
 * the kernel asks for the access time. An empty path means `dir` itself, which
 * may be any open file. */
static inline bool kernel_knows(int dir, const char *path)
{
	const int flags = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH;
	struct stat st;
	long switches;

	(void)fstatat(dir, path, &st, flags);
	switches = thread_switches();
	for (int i = 0; i < 3; i++)
		if (fstatat(dir, path, &st, flags) != 0 && errno != ENOENT)
			return false;
	return thread_switches() == switches;
}

#endif
