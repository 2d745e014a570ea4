/* Finds the name of an inode, for a saving or a report. Thread-safe. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_NAMES_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_NAMES_H

#include <limits.h>

#include "client/mount/cache/inodes.h"

/* Returns the directory in which the kernel got the inode last, or 0. `name` is
 * "" if it is not known. */
uint64_t unsent_names_find(struct inodes *inodes, uint64_t ino,
			   char name[NAME_MAX + 1]);

/* Lists a directory, also on a stopped mount, until `visit` returns false. */
enum rfs_err unsent_names_list(struct raftfs *fs, uint64_t dir,
			       bool (*visit)(void *ctx, uint64_t ino,
					     const char *name),
			       void *ctx);

/* Leaves `name` as it is if the directory's listing lacks the inode. */
enum rfs_err unsent_names_search(struct raftfs *fs, uint64_t dir, uint64_t ino,
				 char name[NAME_MAX + 1]);

#endif
