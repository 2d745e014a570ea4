/* How much memory this process may count on. */
#ifndef RAFTFS_COMMON_OS_MEMORY_H
#define RAFTFS_COMMON_OS_MEMORY_H

#include <stdint.h>

/* The memory of the machine, or the lowest memory.max of the process's cgroup
 * (version 2) and those above it. 0: not known. It reads /proc and /sys below
 * `root`, which is "" outside tests; so call it before confine_files(). */
uint64_t memory_limit_bytes(const char *root);

#endif
