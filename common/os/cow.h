/* Computes how much space to keep free on a file system that copies on write:
 * ZFS or btrfs. These need free blocks even for an overwrite, and ZFS counts
 * new data only seconds later. So the default of storage.reserve is larger
 * there (STORAGE.md D25). */
#ifndef RAFTFS_COMMON_OS_COW_H
#define RAFTFS_COMMON_OS_COW_H

#include <stdint.h>

#define COW_RESERVE_MAX_BYTES (UINT64_C(8) << 30)

struct statfs;

/* The result of cow_measure(). Zero it before the first call. */
struct cow_disk {
	/* The largest size seen of the disk; 0 if it does not copy on write. */
	uint64_t largest_bytes;
	/* The space to keep free: 1 % of largest_bytes, but at most a quarter
	 * of the disk's present size, and at most COW_RESERVE_MAX_BYTES. */
	uint64_t reserve_bytes;
};

/* Updates *disk from a result of statfs(2). Call it again from time to time,
 * because the disk's size may change. */
void cow_measure(struct cow_disk *disk, const struct statfs *fs);

#endif
