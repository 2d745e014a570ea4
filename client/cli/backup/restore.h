/* Restores a chain of backups. The caller has opened and loaded the set. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_H

#include "client/cli/backup/restore_part.h"

/* Returns the exit code. */
int restore_run(struct cli *cli, const struct backup_set *set,
		const struct restore_part *part);

#endif
