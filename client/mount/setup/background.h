/* Moves the mount's process to the background, where standard error is
 * /dev/null. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_BACKGROUND_H
#define RAFTFS_CLIENT_MOUNT_SETUP_BACKGROUND_H

#include <stdbool.h>

/* The parent exits with 0. The child logs to syslog, also for libfuse, and each
 * line names the mount point, which is borrowed. False: there is no child. */
bool background_enter(const char *mountpoint);

/* Only the part about the log, for a process that is in the background. */
void background_log(const char *mountpoint);

#endif
