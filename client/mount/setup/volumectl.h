/* `raftfs-mount --volume use|own|stop MOUNTPOINT`: passes a request of a volume
 * driver to the mount. The command has no timeout; the driver sets one. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_VOLUMECTL_H
#define RAFTFS_CLIENT_MOUNT_SETUP_VOLUMECTL_H

/* argv[0] is "--volume". Returns an enum owner_status of client/lib/owner.h. */
int volumectl_main(int argc, char **argv);

#endif
