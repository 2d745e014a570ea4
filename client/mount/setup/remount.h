/* raftfs-mount -o remount, which mount(8) runs: changes the flags of a mount
 * in the kernel and tells its process, or revives a stopped mount. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_REMOUNT_H
#define RAFTFS_CLIENT_MOUNT_SETUP_REMOUNT_H

#include "client/mount/setup/options.h"

/* The flags of mount(2) replace the present ones. All other options that were
 * given must equal those of the mount. The source is not used, and may be
 * missing. Returns the exit status; failures are printed. */
int remount_run(const struct options *options);

#endif
