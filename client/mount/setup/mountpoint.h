/* The directory of a new mount. raftfs is never mounted on top of raftfs: the
 * hidden mount would keep its locks and changes beyond an unmount. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_MOUNTPOINT_H
#define RAFTFS_CLIENT_MOUNT_SETUP_MOUNTPOINT_H

#include "client/mount/setup/options.h"

/* Makes options->mountpoint canonical. Returns an exit code, and says why. */
RFS_MUST_USE int mountpoint_find(struct options *options);

/* False: raftfs is mounted there, which is said, and the program ends with
 * *status. That is a success if the mount is the wanted one, and works. */
RFS_MUST_USE bool mountpoint_is_free(const struct options *options,
				     int *status);

/* Keeps other mount commands out between that check and mount(2), until the
 * returned descriptor is closed. -1: go on without the lock. */
int mountpoint_lock(const char *path);

/* Sends no request to the mount. 0: not known. */
dev_t mountpoint_device(const char *path);

#endif
