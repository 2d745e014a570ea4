/* Protects a user who gives a path of this host where the command expects a
 * path of the cluster.
 *
 * A path of the cluster begins at the cluster's root, whatever the working
 * directory is. The path is ambiguous if the same text also names another file
 * through a mount. An ambiguous path is refused if it begins with "." or ".."
 * and the working directory is inside a mount. Any other ambiguous path gets a
 * warning, and on a terminal a question. A path that begins with "/./" always
 * means the cluster's path, and is accepted silently.
 *
 * The commands for the past convert a path on a mount instead.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_HOST_PATHS_H
#define RAFTFS_CLIENT_CLI_FILES_HOST_PATHS_H

#include "client/cli/cli.h"

/* Connects like cli_open(), for a command that changes files. It also checks
 * that the user has not meant `paths` as paths of this host. NULL entries in
 * `paths` are skipped. Call it before at_enter(). */
RFS_MUST_USE int host_paths_open(struct cli *cli, char *const *paths,
				 int count);

/* --- commands that read or restore the past, and take paths on a mount --- */

/* Connects like cli_open(), and converts `given`, which may be a path on a
 * mount, to a path of the cluster. The path need not exist. A path that is not
 * on a mount, or that begins with "/./", is already a path of the cluster.
 *
 * Unless options or the environment name a cluster, the mount's cluster is
 * opened. If this process cannot connect, as without the key, the mount makes
 * its requests (client/lib/broker_call.h). The mounted directory is then the
 * root of cli->fs. A later call may replace cli->fs.
 *
 * A mount with `-o fast` first sends its pending changes. If the command
 * changes the path (`changes`), a read-only mount is refused.
 *
 * *path gets the path from the root of cli->fs, without "." and "..". The
 * caller frees it.
 */
RFS_MUST_USE int host_paths_resolve(struct cli *cli, const char *given,
				    bool changes, char **path);

/* Like host_paths_resolve() for several paths, which it replaces by texts that
 * last until host_paths_end(). NULL entries are skipped. If no path is on a
 * mount, none is replaced: the function then works like host_paths_open() for a
 * restore, and like cli_open() for a reader. */
enum host_paths_use { HOST_PATHS_READ, HOST_PATHS_RESTORE };
RFS_MUST_USE int host_paths_convert(struct cli *cli, char **paths, int count,
				    enum host_paths_use use);

/* Returns true if a mount makes the requests of cli->fs. */
bool host_paths_use_mount(const struct cli *cli);

/* Returns the operand by which this user can name a path of cli->fs in another
 * such command, from any working directory. The caller frees it. */
char *host_paths_operand(const struct cli *cli, const char *path);

/* Call it with the exit code of any command. After a failure, it tells root of
 * a remote client if the cluster takes it for another user. */
void host_paths_end(struct cli *cli, int status);

#endif
