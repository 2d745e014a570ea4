/* Writes the two text files that accompany the saved files of a stopped
 * mount. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_SCRIPT_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_SCRIPT_H

#include "client/mount/file/unsent_tree.h"

/* Writes the script that restores the saved files. The script works whether a
 * file that existed before is saved whole or in part. */
void unsent_script_restore(const struct unsent_tree *tree, FILE *out);

/* Writes removed-and-renamed.txt, the list of unsent changes of names. */
void unsent_script_names(const struct unsent_tree *tree, FILE *out);

#endif
