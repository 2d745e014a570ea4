/* Finds the name of an inode, to save its unsent changes or to report it.
 * Thread-safe. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_NAMES_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_NAMES_H

#include <limits.h>

#include "client/mount/cache/inodes.h"

/* Returns the directory in which the kernel last found the inode, or 0 if
 * unknown. `name` receives the inode's name there, or "" if unknown. */
uint64_t unsent_names_find(struct inodes *inodes, uint64_t ino,
			   char name[NAME_MAX + 1]);

/* Calls visit() for each name in the directory, until it returns false. This
 * also works on a stopped mount. */
enum rfs_err unsent_names_list(struct raftfs *fs, uint64_t dir,
			       bool (*visit)(void *ctx, uint64_t ino,
					     const char *name),
			       void *ctx);

/* Searches the listing of `dir` for the inode's name. Leaves `name` unchanged
 * if the inode is not there. */
enum rfs_err unsent_names_search(struct raftfs *fs, uint64_t dir, uint64_t ino,
				 char name[NAME_MAX + 1]);

#endif
