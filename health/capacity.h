/* How full a node's disk is, and how long it will last. Pure. */
#ifndef RAFTFS_HEALTH_CAPACITY_H
#define RAFTFS_HEALTH_CAPACITY_H

#include "health/collect.h"

#define CAPACITY_OUTLOOK_BYTES 96

/* The node's reserve counts as used, so writes end at 100. */
double capacity_percent(const DistributedFs__DiskSupply *supply);

/* The room on the disk that has the least share left. */
uint64_t capacity_fullest_bytes(const DistributedFs__StorageStatus *storage);

/* The file data that the node can still take: with chunk_dir, on that disk. */
uint64_t capacity_available_bytes(const DistributedFs__StorageStatus *storage);

/* Its chunk_dir is in use, and on another file system than data_dir. */
bool capacity_has_two_disks(const DistributedFs__StorageStatus *storage);
/* Of these two, data_dir has the smaller share left. */
bool capacity_data_dir_is_short(const DistributedFs__ChunkDiskStatus *disks);

struct capacity_need {
	const char *where; /* "", " in data_dir" or " in chunk_dir" */
	uint64_t room_bytes, needed_bytes;
};

/* Can the node take the file data that it lacks? `whole` is the status of a
 * node that has all data. False: *need tells the disk that is too small. */
bool capacity_takes_all(const DistributedFs__StorageStatus *storage,
			const DistributedFs__StorageStatus *whole,
			struct capacity_need *need);

/* Until bytes or inodes run out. INFINITY: neither grows. NAN: not known. */
double capacity_days_left(const DistributedFs__StorageStatus *storage);

/* The same in words, with the time that was observed. Returns text. */
const char *capacity_outlook(const DistributedFs__StorageStatus *storage,
			     char text[CAPACITY_OUTLOOK_BYTES]);

#endif
