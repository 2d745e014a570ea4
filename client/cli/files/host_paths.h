/* Guards against paths of this host that are given as paths of the cluster.
 *
 * A path of the cluster begins at its root, whatever the working directory is.
 * If the same text names another file through a mount, the user may mean that
 * one. Inside a mount, such a path is refused if it begins with "." or "..".
 * Any other gets a warning, and on a terminal a question, unless it begins with
 * "/./".
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_HOST_PATHS_H
#define RAFTFS_CLIENT_CLI_FILES_HOST_PATHS_H

#include "client/cli/cli.h"

/* cli_open() for a command that changes something: it also checks the command's
 * paths of the cluster. NULL entries in `paths` are skipped. Call it before
 * at_enter(). */
RFS_MUST_USE int host_paths_open(struct cli *cli, char *const *paths,
				 int count);

/* cli_open() for a command that also takes a path on a mount. The path need not
 * exist. Unless options or environment name a cluster, the mount's cluster is
 * opened. A fast mount first sends its changes. A path that is not on a mount,
 * or that begins with "/./", is a path of the cluster. If the command changes
 * the path, a read-only mount is refused.
 *
 * *path is the cluster's path from "/", without dots. The caller frees it.
 */
RFS_MUST_USE int host_paths_resolve(struct cli *cli, const char *given,
				    bool changes, char **path);

#endif
