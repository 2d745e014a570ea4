/* The size of the kernel's read-ahead in the mounted tree.
 *
 * For a FUSE file system that is 128 KiB at first: one request at a time. Root
 * can have more through sysfs, but not before the kernel and the mount have
 * exchanged their first messages, which would set it back. Without it, reading
 * is slower and otherwise the same.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_READAHEAD_H
#define RAFTFS_CLIENT_MOUNT_SETUP_READAHEAD_H

#include <stdatomic.h>
#include <stdint.h>
#include <sys/types.h>

#define READAHEAD_KIB 4096u

struct readahead {
	uint32_t major; /* device of the mounted tree; 0:0: not known */
	uint32_t minor;
	atomic_flag raised;
};

void readahead_init(struct readahead *readahead, dev_t device);

/* When a program opens a file; does something the first time only. */
void readahead_raise(struct readahead *readahead);

#endif
