/* Saves the changes that a mount cannot send any more in a local directory
 * (rule P8, MOUNT.md). raftfs-mount(8) describes that directory.
 *
 * The changes and the outcome are in the shared state. So a later process
 * finishes a saving, and does not repeat it. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_H

#include <stdbool.h>

#include "client/mount/file/files.h"

#define UNSENT_TEXT_BYTES 1024u

/* Does nothing unless the mount has stopped or given its data up. Blocks for
 * the local disk, and up to 27 s for the cluster. False: some files are still
 * only in memory, and a later call tries again. */
bool unsent_save(struct raftfs *fs, struct files *files);

bool unsent_has_failed(void);

/* After a failure: has the disk changed, so that an attempt may get further? */
bool unsent_may_retry(void);

/* Has the stopped mount changes, and has no attempt to save them ended? */
bool unsent_is_pending(void);

/* The outcome so far, to follow the reason of a stop. It begins with
 * REQUEST_STOPS_UNSENT, or is "" if nothing is unsent. Never blocks. */
void unsent_describe(char text[UNSENT_TEXT_BYTES]);

#endif
