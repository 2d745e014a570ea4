/* Protects a user who gives a path of this host where the command expects a
 * path of the cluster.
 *
 * A path of the cluster begins at the cluster's root, whatever the working
 * directory is. The path is ambiguous if the same text also names another file
 * through a mount. An ambiguous path is refused if it begins with "." or ".."
 * and the working directory is inside a mount. Any other ambiguous path gets a
 * warning, and on a terminal a question. A path that begins with "/./" always
 * means the cluster's path, and is accepted silently.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_HOST_PATHS_H
#define RAFTFS_CLIENT_CLI_FILES_HOST_PATHS_H

#include "client/cli/cli.h"

/* Connects like cli_open(), for a command that changes files. It also checks
 * that the user has not meant `paths` as paths of this host. NULL entries in
 * `paths` are skipped. Call it before at_enter(). */
RFS_MUST_USE int host_paths_open(struct cli *cli, char *const *paths,
				 int count);

/* Connects like cli_open(), and converts `given`, which may be a path on a
 * mount, to a path of the cluster. The path need not exist. A path that is not
 * on a mount, or that begins with "/./", is already a path of the cluster.
 *
 * Unless options or the environment name a cluster, the mount's cluster is
 * opened. A mount with `-o fast` first sends its pending changes. If the
 * command changes the path (`changes`), a read-only mount is refused.
 *
 * *path gets the cluster's path from "/", without "." and "..". The caller
 * frees it.
 */
RFS_MUST_USE int host_paths_resolve(struct cli *cli, const char *given,
				    bool changes, char **path);

#endif
