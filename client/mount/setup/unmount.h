/* raftfs-mount -u, which umount(8) runs through its helper umount.fuse.raftfs:
 * unmount, and wait until the mount's process has committed everything. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_UNMOUNT_H
#define RAFTFS_CLIENT_MOUNT_SETUP_UNMOUNT_H

#include <stdbool.h>

/* Unmounts a mount that is of no use any more, even if files are open. `why` is
 * printed to standard error. Returns false if umount(8) fails; umount itself
 * prints the reason. */
bool unmount_detach(const char *path, const char *why);

/* argv[0] is "-u". Returns the exit status. */
int unmount_main(int argc, char **argv);

#endif
