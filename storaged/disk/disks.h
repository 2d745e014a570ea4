/* The file systems to which a node writes. An operator may mount another file
 * system on any folder of data_dir, or set chunk_dir. The node is full if one
 * of them is. */
#ifndef RAFTFS_STORAGED_DISK_DISKS_H
#define RAFTFS_STORAGED_DISK_DISKS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/os/cow.h"

#define DISKS_MAX 7u

struct disks {
	uint32_t count;
	struct disks_entry {
		/* A descriptor on this file system, for the functions in disk.h
		 * that measure free space. */
		int fd;
		/* The name of its folder in data_dir; NULL if this entry is for
		 * chunk_dir. */
		const char *dir;
		struct cow_disk cow;
	} list[DISKS_MAX];
};

/* Finds the file systems of the node's folders. `dir` is data_dir/storaged, and
 * dir_fd is its descriptor, which stays borrowed and becomes the first entry.
 */
void disks_find(struct disks *disks, const char *dir, int dir_fd);
void disks_close(struct disks *disks);

/* Sets the descriptor of chunk_dir, which stays borrowed. The disk does not
 * count if `fd` is -1, or if data_dir is on the same file system. */
void disks_set_chunk_dir(struct disks *disks, int fd);

/* Call it once a second. It updates the sizes of the file systems. */
void disks_measure(struct disks *disks);

/* Returns the disk that holds the large chunks. */
const struct disks_entry *disks_of_chunks(const struct disks *disks);

/* Returns true if a file system of data_dir copies on write, and has no block
 * left. Nothing can be written there, not even the log. */
bool disks_lack_blocks(const struct disks *disks);

#endif
