/* Mounts with the type fuseblk on a loop device, so that sync(2) and syncfs(2)
 * reach the mount (rules M14 and M15, MOUNT.md):
 *
 *	the mount -> a loop device -> a file that the syncer serves (syncer.h)
 *
 * The device and the file vanish when the file system is unmounted and the
 * mount's processes have ended.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_BLOCKMOUNT_H
#define RAFTFS_CLIENT_MOUNT_SETUP_BLOCKMOUNT_H

#include "client/mount/setup/options.h"

/* Mounts, stores the descriptors in the shared state, and returns NULL. Then
 * *context_fd is for syncer_start(). If this kind of mount is impossible, it
 * leaves nothing behind and returns the reason, as a clause for a message. */
const char *blockmount_mount(const struct options *options, bool anonymous,
			     int *context_fd);

bool blockmount_is_used(void);

/* Removes the slashes at the end of a source, which the mount table cannot show
 * for this kind of mount. */
void blockmount_trim_source(char *source);

/* Each later process of the mount calls this at its start. A process that dies
 * as the last one of its mount namespace unmounts before it closes its files,
 * and would wait for its own answer. A descriptor of the namespace delays that
 * unmount. */
void blockmount_keep_namespace(void);

/* Makes all writes of the loop device fail, for a mount without a syncer. */
void blockmount_abort(void);

/* Call when the mount ends, after the watcher's end and before the unmount.
 * From then on, the syncer's death ends all waits for the loop device. */
void blockmount_release(void);

/* Closes the loop device. Call it after blockmount_release(). */
void blockmount_close(void);

#endif
