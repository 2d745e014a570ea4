/* A cluster directory that was copied or moved. The configuration of a node in
 * it, DIR/nK/raftfs.conf, names data, sockets and key by absolute path, in the
 * directory for which it was written. They are to be used where the
 * configuration lies now; else a copy would work on the data of the original. */
#ifndef RAFTFS_CLIENT_LIB_RELOCATE_H
#define RAFTFS_CLIENT_LIB_RELOCATE_H

#include <stdbool.h>

#include "common/config/config.h"

struct relocation {
	char old_dir[CONFIG_PATH_MAX]; /* the cluster directory it names */
	char new_dir[CONFIG_PATH_MAX]; /* and the one it lies in; absolute */
};

/* Does this configuration, as loaded, name another directory than its own? Only
 * true for one that `raftfs cluster` made: of data_dir, run_dir and key_file at
 * least two are still OLD/nK/data, OLD/nK/run and OLD/nK/node.key. */
bool relocate_find(const struct config *config, struct relocation *relocation);

/* Turn paths below the old directory into those below the new one. Paths that
 * somebody set to another place stay. */
void relocate(struct config *config);

#endif
