/* Tests whether the disks below a node's data_dir still take writes. */
#ifndef RAFTFS_COMMON_CONFIG_NODE_DISK_H
#define RAFTFS_COMMON_CONFIG_NODE_DISK_H

#include "common/config/config.h"

#define NODE_DISK_DEVICE_BYTES 128

struct node_disk_fault {
	int error; /* an errno; 0 if no fault was found */
	/* data_dir, or a daemon's folder in it, which may have its own disk */
	char dir[CONFIG_PATH_MAX + 16];
};

/* Asks the kernel whether it has shut the file system down, or made it
 * read-only. This writes nothing, so an idle disk stays idle. */
void node_disk_ask(const char *data_dir, struct node_disk_fault *fault);

/* Also writes and syncs a file without a name. This finds a full disk too, and
 * blocks for as long as the disk does. */
void node_disk_try(const char *data_dir, struct node_disk_fault *fault);

bool node_disk_is_full(const struct node_disk_fault *fault);

/* Gets the source of the mount that has `dir`, such as "/dev/sdb1"; or "". */
void node_disk_device(const char *dir, char device[NODE_DISK_DEVICE_BYTES]);

#endif
