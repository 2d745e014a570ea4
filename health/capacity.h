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

/* Until bytes or inodes run out. INFINITY: neither grows. NAN: not known. */
double capacity_days_left(const DistributedFs__StorageStatus *storage);

/* The same in words, with the time that was observed. Returns text. */
const char *capacity_outlook(const DistributedFs__StorageStatus *storage,
			     char text[CAPACITY_OUTLOOK_BYTES]);

#endif
