/* Derives the reserve from the type and size of a file system. */
#include "common/os/cow.h"

#include <linux/magic.h>
#include <sys/param.h>
#include <sys/statfs.h>

#define ZFS_MAGIC 0x2fc12fc1u

/* The size of a ZFS dataset is its used and its available space. It shrinks
 * while snapshots or other datasets fill the pool, just when the reserve is
 * needed. So the largest size counts. A dataset whose quota was lowered must
 * stay usable, so the reserve is at most a quarter of the present size. */
void cow_measure(struct cow_disk *disk, const struct statfs *fs)
{
	const uint32_t type = (uint32_t)fs->f_type;

	if (type != ZFS_MAGIC && type != BTRFS_SUPER_MAGIC) {
		*disk = (struct cow_disk){0, 0};
		return;
	}
	const uint64_t size_bytes =
		(uint64_t)fs->f_blocks * (uint64_t)fs->f_bsize;

	disk->largest_bytes = MAX(disk->largest_bytes, size_bytes);
	disk->reserve_bytes = MIN(disk->largest_bytes / 100, size_bytes / 4);
	disk->reserve_bytes = MIN(disk->reserve_bytes, COW_RESERVE_MAX_BYTES);
}
