/* Reads the contents of files from a chain of backups of either form, whose
 * inventory is loaded. One thread. A fault is a text for a message; NULL: none.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_CONTENT_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_CONTENT_H

#include "client/cli/backup/backup.h"
#include "client/cli/backup/inventory.h"
#include "client/cli/backup/tar_in.h"

struct backup_content;

struct backup_content *backup_content_new(const struct backup_set *set);
void backup_content_free(struct backup_content *content);

/* The file that holds a plain content, or that was read last for a compact one.
 */
const char *backup_content_path(const struct backup_content *content);

/* Give each stretch of the file's data to take, in order, with data NULL. */
const char *backup_content_map(struct backup_content *content,
			       const struct manifest_entry *entry,
			       tar_in_take *take, void *ctx);

/* False: this range need not be read. It may be given to take all the same. */
typedef bool backup_content_wants(void *ctx, uint64_t offset, uint64_t bytes);

/* Give the file's data to take, in order. It is sound only if no fault is
 * returned. wants may be NULL. */
const char *backup_content_read(struct backup_content *content,
				const struct manifest_entry *entry,
				backup_content_wants *wants, tar_in_take *take,
				void *ctx);

/* Read a stored span into data. False: it does not have its hash. */
bool backup_content_read_span(struct backup_in *in,
			      const struct inventory_span *span, uint8_t *data);

#endif
