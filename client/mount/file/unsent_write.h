/* Writes the tree of unsent changes to a local directory. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_WRITE_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_WRITE_H

#include "client/mount/file/unsent_tree.h"

/* `fd` is a private directory, which is empty or has an earlier attempt.
 * Returns the first errno, after it has written and synced all that it could.
 */
int unsent_write(const struct unsent_tree *tree, int fd);

/* After its success: completes partial files from the cluster as far as it can,
 * and gives the directories their attributes. Returns an errno. */
int unsent_write_finish(struct unsent_tree *tree, int fd);

#endif
