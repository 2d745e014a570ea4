/* Looks for scheduled backups in subdirectories. Before 0.18.0, a restored
 * cluster had to continue in one. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_BELOW_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_BELOW_H

#include "client/cli/backup/backup_list.h"

/* True: up to this time, a
 * subdirectory has a newer backup than the list, which is reported. */
bool backup_below_is_newer(const struct backup_list *list, int64_t until_ns);

#endif
