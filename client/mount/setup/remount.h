/* raftfs-mount -o remount, which mount(8) runs: changes the flags of a mount
 * in the kernel, and tells its process. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_REMOUNT_H
#define RAFTFS_CLIENT_MOUNT_SETUP_REMOUNT_H

/* flags: of mount(2); they replace the present ones. settings: all other
 * options that were given, with commas between; they must equal those of the
 * mount. Returns the exit status; failures are printed. */
int remount_run(const char *mountpoint, unsigned long flags,
		const char *settings);

#endif
