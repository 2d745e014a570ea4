/* A child process that restarts the mount when its process dies (rule P5,
 * MOUNT.md).
 *
 * The watcher keeps /dev/fuse, the control socket and the shared state open, so
 * programs only wait. When the mount's process dies, the watcher executes the
 * mount's program, and that starts a new watcher.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_WATCHER_H
#define RAFTFS_CLIENT_MOUNT_SETUP_WATCHER_H

#include <sys/types.h>

/* The watcher's argv[0]. It is chosen so that a search for the mount's name or
 * arguments does not find the watcher. */
#define WATCHER_NAME "raftfs-watcher"

/* Opens the file of fusectl that aborts this FUSE connection, and returns its
 * descriptor, or -1. A notification to the kernel can wait for a request that
 * nobody serves any more, and only an abort ends that wait. Call this right
 * after mounting, because a later mount may get the same device number. */
int watcher_open_abort_file(dev_t device);
void watcher_abort_connection(void);

/* Starts the watcher, the child process that restarts this mount after a crash.
 * It replaces an earlier watcher. The main thread calls this after the fork
 * into the background. A failure is logged; the mount works without a watcher.
 */
void watcher_start(void);

/* Like watcher_start(), after an upgrade. If the new program then crashes twice
 * within a minute, the program from before the upgrade takes over again
 * (P6). */
void watcher_start_with_fallback(void);

/* After SIGCHLD: replaces a watcher that was killed. */
void watcher_check(void);

/* Ends the watcher process. Call it before the unmount. */
void watcher_stop(void);

/* The child's main(). */
int watcher_main(int argc, char **argv);

#endif
