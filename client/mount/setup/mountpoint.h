/* The directory of a new mount. raftfs is never mounted on top of raftfs: the
 * hidden mount would keep its locks and changes beyond an unmount. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_MOUNTPOINT_H
#define RAFTFS_CLIENT_MOUNT_SETUP_MOUNTPOINT_H

#include "client/lib/raftfs.h"
#include "client/mount/setup/options.h"

/* A mount that the new one replaces: it has stopped, or its cluster is gone. */
struct mountpoint_old {
	dev_t device; /* 0: there is none */
	char why[768];
};

/* Makes options->mountpoint canonical. Returns an exit code, and says why. */
RFS_MUST_USE int mountpoint_find(struct options *options);

/* False: raftfs is mounted there, which is said, and the program ends with
 * *status. That is a success if the mount is the wanted one, and works. `fs` is
 * the new mount's. An old mount stays for now, and keeps programs from the
 * directory below it. */
RFS_MUST_USE bool mountpoint_is_free(const struct options *options,
				     struct raftfs *fs,
				     struct mountpoint_old *old, int *status);

/* Just before mount(2): removes the old mount, and checks again, because
 * another command may have mounted meanwhile. Such commands are kept out until
 * the caller closes *lock_fd, which it also does after false. That may be -1.
 */
RFS_MUST_USE bool mountpoint_take(const struct options *options,
				  struct raftfs *fs, struct mountpoint_old *old,
				  int *lock_fd, int *status);

/* Sends no request to the mount. 0: not known. */
dev_t mountpoint_device(const char *path);

#endif
