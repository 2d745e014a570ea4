/* The three texts beside the saved files, which bring them back. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_SCRIPT_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_SCRIPT_H

#include "client/mount/file/unsent_tree.h"

/* The script. It is right whether an old file is saved whole or in part. */
void unsent_script_restore(const struct unsent_tree *tree, FILE *out);

/* new.list: the paths of the new inodes, in the order that tar(1) needs. */
void unsent_script_new(const struct unsent_tree *tree, FILE *out);

/* removed-and-renamed.txt */
void unsent_script_names(const struct unsent_tree *tree, FILE *out);

#endif
