/* A cluster directory that was copied or moved. The configuration of a node in
 * it, DIR/nK/raftfs.conf, names data, sockets and key by absolute path, in the
 * directory for which it was written. These paths must be changed to where the
 * configuration lies now; otherwise a copy would work on the data of the
 * original. */
#ifndef RAFTFS_CLIENT_LIB_RELOCATE_H
#define RAFTFS_CLIENT_LIB_RELOCATE_H

#include <stdbool.h>

#include "common/config/config.h"

struct relocation {
	/* The cluster directory that the configuration names. */
	char old_dir[CONFIG_PATH_MAX];
	/* The absolute path of the cluster directory in which it lies now. */
	char new_dir[CONFIG_PATH_MAX];
};

/* Returns true if the loaded configuration names another cluster directory than
 * the one it lies in. This applies only to a configuration that `raftfs
 * cluster` made: at least two of data_dir, run_dir and key_file must still be
 * OLD/nK/data, OLD/nK/run and OLD/nK/node.key. */
bool relocate_find(const struct config *config, struct relocation *relocation);

/* Turn paths below the old directory into those below the new one. Paths that
 * somebody set to another place stay. */
void relocate(struct config *config);

#endif
