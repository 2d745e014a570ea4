/* Writes the pieces of a tree into a backup file, in the plain or the compact
 * form. A function that fails has reported why. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_WRITE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_WRITE_H

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/backup_read.h"

struct backup_write;

/* All arguments are borrowed. The counts and checksums of head are filled in.
 * map has the inventory of the backups before this one. */
struct backup_write *backup_write_new(struct backup_out *out,
				      struct manifest_head *head,
				      struct scratch *map,
				      struct transfer *transfer);

/* Writes one piece. From the first piece of a name it takes over piece->entry,
 * and zeroes that field. */
bool backup_write_piece(struct backup_write *write, struct backup_piece *piece);

/* Write the inventory and the manifest, and finish the file. */
bool backup_write_finish(struct backup_write *write);

/* `write` may be NULL. */
void backup_write_free(struct backup_write *write);

#endif
