/* The names of inodes that the kernel has forgotten while changes were unsent.
 * A stop needs them for the paths of those changes (P8). They stay in the
 * present process until all changes are committed. Thread-safe. */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_FORGOTTEN_H
#define RAFTFS_CLIENT_MOUNT_CACHE_FORGOTTEN_H

#include <limits.h>
#include <stdint.h>

#define FORGOTTEN_MAX (1u << 18) /* then the oldest name goes */

/* `name` is NULL if it is not known. */
void forgotten_add(uint64_t ino, uint64_t parent, const char *name);

/* Returns the parent. 0: the inode is not known, and `name` is unchanged. */
uint64_t forgotten_find(uint64_t ino, char name[NAME_MAX + 1]);

#endif
