/* The names of inodes that the kernel has forgotten while changes were unsent.
 * If the mount stops, it needs these names to save the unsent changes under
 * their paths (P8). The names are kept until all changes are committed, but do
 * not survive a restart. Thread-safe. */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_FORGOTTEN_H
#define RAFTFS_CLIENT_MOUNT_CACHE_FORGOTTEN_H

#include <limits.h>
#include <stdint.h>

/* The most names kept. Beyond that, the oldest name is dropped. */
#define FORGOTTEN_MAX (1u << 18)

/* Remembers the name and parent directory of an inode that the kernel has
 * forgotten. `name` is NULL if it is not known. */
void forgotten_add(uint64_t ino, uint64_t parent, const char *name);

/* Copies the inode's name, and returns its parent. Returns 0, and leaves `name`
 * unchanged, if the inode is unknown. */
uint64_t forgotten_find(uint64_t ino, char name[NAME_MAX + 1]);

#endif
