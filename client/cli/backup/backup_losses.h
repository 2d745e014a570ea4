/* Finds the names of the files that cannot be restored, given the offsets at
 * which backups are damaged. No file data is read. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LOSSES_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LOSSES_H

#include "client/cli/backup/backup.h"

/* The set of damaged places found so far. A zeroed struct is the empty set. */
struct backup_losses {
	void *places;
};

/* Records that the data at offset `at` of the backup `head` is damaged. The
 * offset comes from a struct manifest_entry for the plain format, and from a
 * struct inventory_span for the compact format. */
void backup_losses_add(struct backup_losses *losses,
		       const struct manifest_head *head, uint64_t at);
void backup_losses_free(struct backup_losses *losses);

/* Prints each file that cannot be restored from the last backup of an opened
 * set. For a compact backup, the set must have the whole chain. */
void backup_losses_name(const struct backup_losses *losses,
			struct backup_set *set);

#endif
