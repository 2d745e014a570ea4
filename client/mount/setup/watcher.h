/* A child process that restarts the mount when its process dies (rule P5,
 * MOUNT.md).
 *
 * The watcher keeps /dev/fuse, the control socket and the shared state open, so
 * programs only wait. After the death it executes the mount's program, and that
 * starts a new watcher.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_WATCHER_H
#define RAFTFS_CLIENT_MOUNT_SETUP_WATCHER_H

#include <sys/types.h>

/* Its argv[0]. A search for the mount's name or arguments does not find it. */
#define WATCHER_NAME "raftfs-watcher"

/* The file of fusectl that aborts this connection, or -1. A notification can
 * wait for a request that nobody serves any more, and only an abort ends that.
 * It is opened at once, because a later mount may get the same device. */
int watcher_open_abort_file(dev_t device);
void watcher_abort_connection(void);

/* By the main thread, after the fork into the background. It replaces an
 * earlier watcher. A failure is logged; the mount works without a watcher. */
void watcher_start(void);

/* The same after an upgrade. If this program then crashes twice within a
 * minute, the program of the earlier watcher continues (P6). */
void watcher_start_with_fallback(void);

/* After SIGCHLD: replaces a watcher that was killed. */
void watcher_check(void);

/* Before the unmount. */
void watcher_stop(void);

/* The child's main(). */
int watcher_main(int argc, char **argv);

#endif
