/* Checks and prepares the mount point of a new mount. raftfs is never mounted
 * on top of raftfs, because the hidden mount would keep its locks and unsent
 * changes after the user's unmount. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_MOUNTPOINT_H
#define RAFTFS_CLIENT_MOUNT_SETUP_MOUNTPOINT_H

#include "client/lib/raftfs.h"
#include "client/mount/setup/options.h"

/* A mount that the new one replaces: it has stopped, or its cluster is gone. */
struct mountpoint_old {
	dev_t device; /* 0 if there is no such mount */
	char why[768];
};

/* Makes options->mountpoint canonical. Returns an exit code, and prints the
 * reason of a failure. */
RFS_MUST_USE int mountpoint_find(struct options *options);

/* Returns false, and prints why, if raftfs is already mounted at the mount
 * point. The program must then exit with *status, which is a success if that
 * mount is the wanted one and works. `fs` is the new mount's connection.
 *
 * If an existing mount is to be replaced, *old describes it. That mount stays
 * until mountpoint_take(), so that programs cannot reach the directory below
 * it.
 */
RFS_MUST_USE bool mountpoint_is_free(const struct options *options,
				     struct raftfs *fs,
				     struct mountpoint_old *old, int *status);

/* Call just before mount(2). Removes the old mount, and repeats
 * mountpoint_is_free(), because another command may have mounted meanwhile.
 * Other mount commands wait until the caller closes *lock_fd. The caller must
 * close it also after false, unless it is -1. */
RFS_MUST_USE bool mountpoint_take(const struct options *options,
				  struct raftfs *fs, struct mountpoint_old *old,
				  int *lock_fd, int *status);

/* Returns the device of the mount at `path`, without sending that mount a
 * request; 0 if unknown. */
dev_t mountpoint_device(const char *path);

#endif
