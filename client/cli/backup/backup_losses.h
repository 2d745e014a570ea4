/* Turns the damaged places of backups into the names of the files that are
 * lost. No file data is read. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LOSSES_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LOSSES_H

#include "client/cli/backup/backup.h"

/* A zeroed struct is empty. */
struct backup_losses {
	void *places;
};

/* Records a damaged place. `at` is the field `at` of a manifest entry in a
 * plain backup, or of a span in a compact backup. */
void backup_losses_add(struct backup_losses *losses,
		       const struct manifest_head *head, uint64_t at);
void backup_losses_free(struct backup_losses *losses);

/* Prints each file that cannot be restored from the last backup of an opened
 * set. For a compact backup, the set must have the whole chain. */
void backup_losses_name(const struct backup_losses *losses,
			struct backup_set *set);

#endif
