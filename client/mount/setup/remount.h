/* Implements `raftfs-mount -o remount`, which mount(8) runs. It changes the
 * flags of a mount in the kernel, and tells the mount's process. If the mount
 * has stopped after a failure, it makes the mount work again. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_REMOUNT_H
#define RAFTFS_CLIENT_MOUNT_SETUP_REMOUNT_H

#include "client/mount/setup/options.h"

/* The mount(2) flags in `options` replace the mount's present flags. Each other
 * option that was given must have the value that the mount already uses. The
 * source argument is ignored, and may be missing. Prints any failure, and
 * returns the exit status. */
int remount_run(const struct options *options);

#endif
