/* Writes the tree of unsent changes to a local directory. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_WRITE_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_WRITE_H

#include "client/mount/file/unsent_tree.h"

/* Writes the tree's files into the directory `fd`. That directory is private,
 * and is empty or has the files of an earlier attempt. After an error, the
 * function still writes and syncs all that it can. Returns 0, or the first
 * errno. */
int unsent_write(const struct unsent_tree *tree, int fd);

/* Call after unsent_write() has succeeded. Completes partly saved files with
 * data from the cluster as far as possible, and sets the attributes of the
 * directories. Returns 0 or an errno. */
int unsent_write_finish(struct unsent_tree *tree, int fd);

#endif
