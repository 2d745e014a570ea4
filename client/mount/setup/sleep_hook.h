/* raftfs-mount --sleep pre|post, which systemd runs around a suspend (rule K13,
 * MOUNT.md). It tells all mounts of its network namespace. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_SLEEP_HOOK_H
#define RAFTFS_CLIENT_MOUNT_SETUP_SLEEP_HOOK_H

#include <stdbool.h>

/* argv[0] is "--sleep". Returns the exit status. */
int sleep_hook_main(int argc, char **argv);

/* Returns the reason why this process could be suspended without a call of the
 * hook. Returns NULL if the host cannot suspend, or if the hook would be
 * called. has_socket says that the mount has its control socket
 * (mountctl.h). */
const char *sleep_hook_why_missed(bool has_socket);

#endif
