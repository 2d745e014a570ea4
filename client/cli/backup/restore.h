/* Restores files from a full backup and its incremental ones. The caller has
 * opened these backups, and loaded the names to restore. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_H

#include "client/cli/backup/restore_part.h"

/* Restores the names that `part` selects from the backups in `set`. Returns the
 * exit code. */
int restore_run(struct cli *cli, const struct backup_set *set,
		const struct restore_part *part);

#endif
