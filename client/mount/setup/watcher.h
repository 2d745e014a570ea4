/* A child process that aborts the FUSE connection when the mount dies (rule
 * K13, LEASES.md).
 *
 * A thread that drops a name waits for the directory's lock, and no signal ends
 * that wait. If the lock's holder waits for a reply, the dying process never
 * closes /dev/fuse, and both hang.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_WATCHER_H
#define RAFTFS_CLIENT_MOUNT_SETUP_WATCHER_H

/* Its argv[0]. A search for the mount's name or arguments does not find it. */
#define WATCHER_NAME "raftfs-watcher"

/* By the main thread, after the fork into the background. A failure is logged;
 * the mount works without a watcher. */
void watcher_start(const char *mountpoint);

/* After the unmount. Aborts the connection, which ends the drops that still
 * wait, and waits for the child. */
void watcher_stop(void);

/* The child's main(). */
int watcher_main(int argc, char **argv);

#endif
