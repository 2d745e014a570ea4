/* raftfs-mount --upgrade: asks running mounts to execute this program
 * (handover.h). */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_UPGRADE_H
#define RAFTFS_CLIENT_MOUNT_SETUP_UPGRADE_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#define UPGRADE_NAMESPACE "/proc/self/ns/mnt"

/* Gets the path of this process's program. Returns false if /proc is
 * missing. */
bool upgrade_own_program(char path[PATH_MAX]);

/* For the trial before an upgrade. Returns true if the mount's process runs
 * RAFTFS_OLDEST_PEER or a later release. Otherwise it prints one line that says
 * what to do. */
bool upgrade_accepts(pid_t mount);

/* argv[0] is "--upgrade". Returns the exit status. */
int upgrade_main(int argc, char **argv);

#endif
