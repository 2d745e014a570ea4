/* Raises the size of the kernel's read-ahead for the mount.
 *
 * A FUSE file system starts with 128 KiB, which allows only one READ request at
 * a time. Root can raise the size through sysfs, but only after FUSE's INIT
 * exchange, which would reset it. If raising it fails, reading is only slower.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_READAHEAD_H
#define RAFTFS_CLIENT_MOUNT_SETUP_READAHEAD_H

#include <stdatomic.h>
#include <stdint.h>
#include <sys/types.h>

#define READAHEAD_KIB 4096u

struct readahead {
	uint32_t major; /* The device of the mount; 0:0 if unknown. */
	uint32_t minor;
	atomic_flag raised;
};

void readahead_init(struct readahead *readahead, dev_t device);

/* Call when a program opens a file. Only the first call raises the
 * read-ahead. */
void readahead_raise(struct readahead *readahead);

#endif
