/* `raftfs backup list --files` and `--find`: list the files that backups
 * contain. No cluster is needed. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SEARCH_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SEARCH_H

#include <stddef.h>

#include "client/cli/cli.h"

/* Prints a table about the backups in `paths`. With a pattern, each backup that
 * has a matching file gets a row. If pattern is NULL, each version of each file
 * gets a row. Returns the exit code. */
int backup_search(const struct cli *cli, char *const *paths, size_t count,
		  const char *pattern);

#endif
