/* Writes the files that backup_read.h delivers into a backup file, in the plain
 * or the compact format. A function that fails has printed the reason. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_WRITE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_WRITE_H

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/backup_read.h"

struct backup_write;

/* Makes a writer, which fills in the counts and checksums of *head. `map` has
 * the inventory (file records) of the earlier backups. All arguments are
 * borrowed. */
struct backup_write *backup_write_new(struct backup_out *out,
				      struct manifest_head *head,
				      struct scratch *map,
				      struct transfer *transfer);

/* Writes one piece of a file. If it is the file's first piece, the writer takes
 * ownership of piece->entry, and zeroes that field. */
bool backup_write_piece(struct backup_write *write, struct backup_piece *piece);

/* Write the inventory and the manifest, and finish the file. */
bool backup_write_finish(struct backup_write *write);

/* `write` may be NULL. */
void backup_write_free(struct backup_write *write);

#endif
