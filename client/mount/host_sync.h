/* Commits the mount's changes when a program of this host calls sync(2) or
 * syncfs(2) (rule M14, MOUNT.md). A thread answers the messages of the syncer
 * (setup/syncer.h), and replaces a syncer that has died.
 *
 * Only the main thread calls these functions. They do nothing if the mount has
 * no loop device.
 */
#ifndef RAFTFS_CLIENT_MOUNT_HOST_SYNC_H
#define RAFTFS_CLIENT_MOUNT_HOST_SYNC_H

#include "client/mount/mount.h"

struct host_sync {
	struct mount *mount; /* NULL while no thread runs */
	/* For the first syncer of a new mount: blockmount_mount(). Else -1. */
	int context_fd;
	pthread_t thread;
	pthread_mutex_t lock; /* protects changes of socket_fd */
	int socket_fd;	      /* to the syncer, or -1 */
};

/* Starts the thread and the syncer. Call it after the fork into the background,
 * and after the tables are restored. A failure is logged. */
void host_sync_start(struct host_sync *sync, struct mount *mount);

/* Gives the loop device up. Call it after the last commit. */
void host_sync_stop(struct host_sync *sync);

#endif
