/* Corrects the paths of a node's configuration after its cluster directory was
 * copied or moved.
 *
 * The file DIR/nK/raftfs.conf names data, sockets and key by absolute paths.
 * These still lead into the directory for which the file was written. Without
 * the correction, a copy would work on the data of the original.
 */
#ifndef RAFTFS_CLIENT_LIB_RELOCATE_H
#define RAFTFS_CLIENT_LIB_RELOCATE_H

#include <stdbool.h>

#include "common/config/config.h"

struct relocation {
	/* The cluster directory that the configuration names. */
	char old_dir[CONFIG_PATH_MAX];
	/* The absolute path of the cluster directory that contains the
	 * configuration file. */
	char new_dir[CONFIG_PATH_MAX];
};

/* Returns true if the loaded configuration names another cluster directory than
 * the one it lies in. This applies only to a configuration that `raftfs
 * cluster` made: at least two of data_dir, run_dir and key_file must still be
 * OLD/nK/data, OLD/nK/run and OLD/nK/node.key. */
bool relocate_find(const struct config *config, struct relocation *relocation);

/* Changes each path of the configuration that is below relocation.old_dir to
 * the same path below new_dir. Paths that lead elsewhere stay as they are. */
void relocate(struct config *config);

#endif
