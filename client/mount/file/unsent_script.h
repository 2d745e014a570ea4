/* A mount that has stopped after a failure saves its unsent changes as local
 * files. This module writes the two text files that accompany them. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_SCRIPT_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_SCRIPT_H

#include "client/mount/file/unsent_tree.h"

/* Writes the shell script that copies the locally saved files back into the
 * cluster. A file that already exists in the cluster may have been saved whole,
 * or only with its changed ranges. The script handles both. */
void unsent_script_restore(const struct unsent_tree *tree, FILE *out);

/* Writes removed-and-renamed.txt, the list of unsent changes of names. */
void unsent_script_names(const struct unsent_tree *tree, FILE *out);

#endif
