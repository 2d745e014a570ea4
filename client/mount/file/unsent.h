/* Saves the changes that a mount cannot send any more in a local directory
 * (rule P8, MOUNT.md). raftfs-mount(8) describes that directory.
 *
 * The changes and the outcome are in the shared state. So a later process
 * completes an interrupted attempt, and does not repeat a finished one.
 * Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_H

#include <stdbool.h>

#include "client/mount/file/files.h"

#define UNSENT_TEXT_BYTES 1024u

/* Saves the unsent changes in a local directory. Does nothing unless the mount
 * has stopped, or has given up sending them. Blocks for the local disk, and up
 * to 27 s for the cluster. Returns false if some files are still only in
 * memory; a later call then tries again. */
bool unsent_save(struct raftfs *fs, struct files *files);

bool unsent_has_failed(void);

/* After unsent_save() has failed: returns true if the local disk's state has
 * changed, so that a new attempt may get further. */
bool unsent_may_retry(void);

/* Returns true if the stopped mount has unsent changes, and no attempt to save
 * them has ended yet. */
bool unsent_is_pending(void);

/* Writes a text that says whether and where the unsent changes were saved. The
 * caller appends it to the reason why the mount has stopped. The text begins
 * with REQUEST_STOPS_UNSENT, or is empty if nothing is unsent. Never blocks. */
void unsent_describe(char text[UNSENT_TEXT_BYTES]);

#endif
