/* Saves and restores the cluster's settings that belong to no file: quotas, how
 * long past states are kept, snapshots and schedules. Backup and restore print
 * each setting that they leave out. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SETTINGS_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SETTINGS_H

#include "client/cli/backup/restore_tree.h"
#include "client/cli/copy/transfer.h"

/* Reads the cluster's settings through `fs`, on which raftfs_view_open() was
 * called. The caller frees settings->quotas. Prints the error and returns false
 * on failure. */
bool backup_settings_read(struct raftfs *fs,
			  struct manifest_settings *settings);

/* Prints on stderr what the backup does not contain. verb is the command's
 * name, such as "backup". */
void backup_settings_say_omitted(const struct manifest_settings *settings,
				 const char *verb);

/* Restores the settings. Call it after all files of the tree exist, because a
 * quota may be lower than their usage. Settings of the whole cluster are only
 * printed, unless the tree is restored to the root. Prints and counts each
 * failure, and returns the last one. */
enum rfs_err backup_settings_restore(const struct manifest_head *head,
				     const struct restore_tree *tree,
				     struct transfer *transfer);

#endif
