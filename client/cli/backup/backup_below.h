/* Looks for scheduled backups in the subdirectories of a backup directory.
 * Releases before 0.18.0 write the backups of a restored cluster there. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_BELOW_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_BELOW_H

#include "client/cli/backup/backup_list.h"

/* Returns true, and prints a message, if a subdirectory has a backup that is
 * newer than those of the list and not later than until_ns. */
bool backup_below_is_newer(const struct backup_list *list, int64_t until_ns);

#endif
