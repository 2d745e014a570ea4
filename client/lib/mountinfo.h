/* The kernel's record of a mount, from /proc/self/mountinfo (proc(5)).
 * Nothing here sends a request to the mount, whose process may not answer. */
#ifndef RAFTFS_CLIENT_LIB_MOUNTINFO_H
#define RAFTFS_CLIENT_LIB_MOUNTINFO_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

struct mountinfo {
	char path[PATH_MAX]; /* the mount point, as a canonical path */
	char source[PATH_MAX];
	bool is_whole; /* false for a bind mount of a subdirectory */
	/* The file system's device number. It is the same for all its bind
	 * mounts, in all namespaces. */
	dev_t device;
	uid_t owner; /* the user who mounted */
	/* The options of this mount, followed by those of its file system. */
	char options[1024];
};

/* Returns false if nothing is mounted at this path, or if the topmost mount
 * there is not raftfs. */
bool mountinfo_find(const char *path, struct mountinfo *info);

/* Calls each() for one mount of every raftfs file system. Returns false if the
 * mount table cannot be read. */
bool mountinfo_each(void (*each)(void *ctx, const struct mountinfo *info),
		    void *ctx);

/* Returns true if the comma-separated list has this option. */
bool mountinfo_lists(const char *list, const char *option);

#endif
