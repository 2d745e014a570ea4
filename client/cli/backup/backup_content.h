/* Reads the contents of files from a full backup and its incremental ones, in
 * the plain or the compact format. Call backup_set_load_inventory() first. Not
 * thread-safe.
 *
 * backup_content_map() and backup_content_read() return NULL on success, or
 * else a text that describes the fault.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_CONTENT_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_CONTENT_H

#include "client/cli/backup/backup.h"
#include "client/cli/backup/inventory.h"
#include "client/cli/backup/tar_in.h"

struct backup_content;

struct backup_content *backup_content_new(const struct backup_set *set);
void backup_content_free(struct backup_content *content);

/* Returns the path of the archive that holds the file being read. In the
 * compact format a file may span archives; the result is then the archive that
 * was read last. */
const char *backup_content_path(const struct backup_content *content);

/* Calls take, in order, for each range of the file that is not a hole. Reads no
 * data: take gets NULL as data. */
const char *backup_content_map(struct backup_content *content,
			       const struct manifest_entry *entry,
			       tar_in_take *take, void *ctx);

/* Returns false if this range need not be read. take may still be called for
 * it. */
typedef bool backup_content_wants(void *ctx, uint64_t offset, uint64_t bytes);

/* Passes the file's data to take, in order. The data can be trusted only if the
 * function then returns NULL. wants may be NULL. */
const char *backup_content_read(struct backup_content *content,
				const struct manifest_entry *entry,
				backup_content_wants *wants, tar_in_take *take,
				void *ctx);

/* Reads a span (a stored range of a chunk) into data. Returns false if the
 * bytes do not match the span's hash. */
bool backup_content_read_span(struct backup_in *in,
			      const struct inventory_span *span, uint8_t *data);

#endif
