/* The two texts beside the saved files. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_SCRIPT_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_SCRIPT_H

#include "client/mount/file/unsent_tree.h"

/* The script. It is right whether an old file is saved whole or in part. */
void unsent_script_restore(const struct unsent_tree *tree, FILE *out);

/* removed-and-renamed.txt */
void unsent_script_names(const struct unsent_tree *tree, FILE *out);

#endif
