/* The file systems to which a node writes. An operator may mount another one on
 * any folder of data_dir, or set chunk_dir. The node is full if one of them is.
 */
#ifndef RAFTFS_STORAGED_STORE_DISKS_H
#define RAFTFS_STORAGED_STORE_DISKS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/os/cow.h"

#define DISKS_MAX 7u

struct disks {
	uint32_t count;
	struct disks_entry {
		int fd;		 /* for the questions of disk.h about space */
		const char *dir; /* below data_dir; NULL: it is chunk_dir */
		struct cow_disk cow;
	} list[DISKS_MAX];
};

/* dir is data_dir/storaged. Its dir_fd stays borrowed, and is the first entry.
 */
void disks_find(struct disks *disks, const char *dir, int dir_fd);
void disks_close(struct disks *disks);

/* The fd stays borrowed. -1: that disk does not count. Nor does it if data_dir
 * has the same file system. */
void disks_set_chunk_dir(struct disks *disks, int fd);

/* Once a second: follows the sizes of the file systems. */
void disks_measure(struct disks *disks);

/* The one for large data. */
const struct disks_entry *disks_of_chunks(const struct disks *disks);

/* A file system of data_dir copies on write, and has no block left. Nothing
 * can be written there, not even the log. */
bool disks_lack_blocks(const struct disks *disks);

#endif
