/* The option --at, with which a command reads the file tree as it was in a
 * snapshot or at an earlier time. */
#ifndef RAFTFS_CLIENT_CLI_FILES_AT_H
#define RAFTFS_CLIENT_CLI_FILES_AT_H

#include "client/cli/cli.h"

/* Makes later paths start at the root of this snapshot, or of the tree at this
 * time. For a time, it prints the time's uncertainty on stderr. Returns the
 * exit code. */
RFS_MUST_USE int at_enter(struct cli *cli, const char *name_or_time);

/* Connects to the cluster. If --at was given, it converts those of the
 * command's `paths` that are on a mount (host_paths_convert()), and switches to
 * the earlier tree with at_enter(). Returns the exit code. */
RFS_MUST_USE int at_open(struct cli *cli, char **paths, int count);

#endif
