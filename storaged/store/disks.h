/* The file systems to which a node writes. An operator may mount another one on
 * any folder of data_dir, or set chunk_dir. The node is full if one of them is.
 */
#ifndef RAFTFS_STORAGED_STORE_DISKS_H
#define RAFTFS_STORAGED_STORE_DISKS_H

#include <stdint.h>

#define DISKS_MAX 7u

struct disks {
	uint32_t count;
	struct disks_entry {
		int fd;		 /* for the questions of disk.h about space */
		const char *dir; /* below data_dir; NULL: it is chunk_dir */
	} list[DISKS_MAX];
};

/* dir is data_dir/storaged. Its dir_fd stays borrowed, and is the first entry.
 */
void disks_find(struct disks *disks, const char *dir, int dir_fd);
void disks_close(struct disks *disks);

/* The fd stays borrowed. -1: that disk does not count. Does not block. */
void disks_set_chunk_dir(struct disks *disks, int fd);

/* The one with the least disk_free_bytes(). */
const struct disks_entry *disks_fullest(const struct disks *disks);

#endif
