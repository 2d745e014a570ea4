/* Implements the "sleep hook", raftfs-mount --sleep pre|post, which systemd
 * runs before and after a suspend. It announces the suspend to all mounts of
 * its network namespace, so that the kernel keeps no outdated attributes (rule
 * K13, MOUNT.md). */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_SLEEP_HOOK_H
#define RAFTFS_CLIENT_MOUNT_SETUP_SLEEP_HOOK_H

#include <stdbool.h>

/* argv[0] is "--sleep". Returns the exit status. */
int sleep_hook_main(int argc, char **argv);

/* Returns a text that says why the host could suspend without `raftfs-mount
 * --sleep` telling this mount. Returns NULL if the host cannot suspend, or if
 * the mount would be told. has_socket says that the mount has its control
 * socket (mountctl.h). */
const char *sleep_hook_why_missed(bool has_socket);

#endif
