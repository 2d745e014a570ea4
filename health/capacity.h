/* Computes from a node's status how full its disk is, and when the disk will be
 * full. The functions do no I/O. */
#ifndef RAFTFS_HEALTH_CAPACITY_H
#define RAFTFS_HEALTH_CAPACITY_H

#include "health/collect.h"

#define CAPACITY_OUTLOOK_BYTES 96

/* Returns the used share of the disk in percent. The space that the node must
 * keep free (its reserve) counts as used, so writes fail at 100. */
double capacity_percent(const DistributedFs__DiskSupply *supply);

/* Returns the free bytes on the node's disk that has the smallest free
 * share. */
uint64_t capacity_fullest_bytes(const DistributedFs__StorageStatus *storage);

/* Returns the bytes of file data that the node can still store. If the node has
 * a separate directory for file data (chunk_dir), this is the room on that
 * directory's disk. */
uint64_t capacity_available_bytes(const DistributedFs__StorageStatus *storage);

/* Returns true if the node uses a chunk_dir that is on another file system than
 * data_dir. */
bool capacity_has_two_disks(const DistributedFs__StorageStatus *storage);
/* Returns true if the disk of data_dir has a smaller free share than the disk
 * of chunk_dir. */
bool capacity_data_dir_is_short(const DistributedFs__ChunkDiskStatus *disks);

struct capacity_need {
	const char *where; /* "", " in data_dir" or " in chunk_dir" */
	uint64_t room_bytes, needed_bytes;
};

/* Returns true if the node with the status `storage` has room for the file data
 * that it lacks. `whole` is the status of a node that has all data. If the
 * result is false, *need describes the disk that is too small. */
bool capacity_takes_all(const DistributedFs__StorageStatus *storage,
			const DistributedFs__StorageStatus *whole,
			struct capacity_need *need);

/* Returns the days until bytes or inodes run out: INFINITY if the use of
 * neither grows, NAN if the growth is not known. */
double capacity_days_left(const DistributedFs__StorageStatus *storage);

/* Writes the result of capacity_days_left() in words, with the length of the
 * observed period. Returns `text`. */
const char *capacity_outlook(const DistributedFs__StorageStatus *storage,
			     char text[CAPACITY_OUTLOOK_BYTES]);

#endif
