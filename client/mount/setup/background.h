/* Moves the mount's process to the background, where standard error is
 * /dev/null. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_BACKGROUND_H
#define RAFTFS_CLIENT_MOUNT_SETUP_BACKGROUND_H

#include <stdbool.h>

/* Forks, and the parent exits with 0. The child logs to syslog, also for
 * libfuse, and each line names the mount point, which is borrowed. Returns
 * false if the fork fails. */
bool background_enter(const char *mountpoint);

/* Sets up logging as background_enter() does, for a process that is already in
 * the background. */
void background_log(const char *mountpoint);

#endif
