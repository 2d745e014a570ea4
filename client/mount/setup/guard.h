/* Implements raftfs-mount --guard, which raftfs-retry@.service uses. It makes
 * the directory under a mount immutable, so that not even root creates files
 * there while nothing is mounted.
 *
 * The command acts on its working directory, because no path leads to a
 * directory that a mount covers. "--guard off" does not remove an immutable
 * flag that an administrator has set.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_GUARD_H
#define RAFTFS_CLIENT_MOUNT_SETUP_GUARD_H

/* argv[0] is "--guard", and argv[1] "on" or "off". Returns the exit status. */
int guard_main(int argc, char **argv);

#endif
