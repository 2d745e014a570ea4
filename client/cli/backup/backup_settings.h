/* The state of a cluster that belongs to no file: quotas, the window,
 * snapshots, schedules. A backup saves each, or names it; a restore sets each,
 * or names it. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SETTINGS_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SETTINGS_H

#include "client/cli/backup/restore_tree.h"
#include "client/cli/copy/transfer.h"

/* From an open view. The caller frees settings->quotas. False: said. */
bool backup_settings_read(struct raftfs *fs,
			  struct manifest_settings *settings);

/* Say on stderr what the backup does not contain. verb: "backup". */
void backup_settings_say_omitted(const struct manifest_settings *settings,
				 const char *verb);

/* Set them, when all files of the tree are there: a quota may be below what
 * they use. Those of the whole cluster are only named unless the tree is its
 * root. Failures are said and counted; returns the last one. */
enum rfs_err backup_settings_restore(const struct manifest_head *head,
				     const struct restore_tree *tree,
				     struct transfer *transfer);

#endif
