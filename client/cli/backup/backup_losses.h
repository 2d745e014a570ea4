/* Turns the damaged places of backups into the names of the files that are
 * lost. No file data is read. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LOSSES_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LOSSES_H

#include "client/cli/backup/backup.h"

/* Begin with zeros. */
struct backup_losses {
	void *places;
};

/* `at` is that of a plain backup's entry, or of a compact one's span. */
void backup_losses_add(struct backup_losses *losses,
		       const struct manifest_head *head, uint64_t at);
void backup_losses_free(struct backup_losses *losses);

/* Name each file that the last backup of an opened set cannot give. A compact
 * one needs its whole chain in the set. */
void backup_losses_name(const struct backup_losses *losses,
			struct backup_set *set);

#endif
