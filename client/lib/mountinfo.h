/* The kernel's record of a mount, from /proc/self/mountinfo (proc(5)).
 * Nothing here sends a request to the mount, whose process may not answer. */
#ifndef RAFTFS_CLIENT_LIB_MOUNTINFO_H
#define RAFTFS_CLIENT_LIB_MOUNTINFO_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

struct mountinfo {
	char path[PATH_MAX]; /* canonical */
	char source[PATH_MAX];
	bool is_whole;	    /* it is not a bind of a directory inside */
	dev_t device;	    /* the same for bind mounts, in all namespaces */
	uid_t owner;	    /* the user who mounted */
	char options[1024]; /* of this mount, then of its file system */
};

/* False: the topmost mount at this path is not of raftfs, or there is none. */
bool mountinfo_find(const char *path, struct mountinfo *info);

/* Calls each() for one mount of every raftfs file system. False: the table
 * cannot be read. */
bool mountinfo_each(void (*each)(void *ctx, const struct mountinfo *info),
		    void *ctx);

/* Is this option in a list with commas between? */
bool mountinfo_lists(const char *list, const char *option);

#endif
