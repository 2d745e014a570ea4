/* Reads a backup's tar archive: the manifest, and the contents that it lists.
 *
 * The manifest says where each member begins, and the end of the file says
 * where the manifest does. No member is found by way of another, so damage to
 * one member does not affect the others.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_TAR_IN_H
#define RAFTFS_CLIENT_CLI_BACKUP_TAR_IN_H

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/manifest.h"

#define TAR_IN_DAMAGED "content damaged"

/* Reads the head of the manifest. Prints the error and returns false on
 * failure. */
bool tar_in_head(struct backup_in *in, struct manifest *manifest);

/* Calls take for each name of a plain backup. Returns false after printing an
 * error, or if take returned false. */
bool tar_in_names(struct backup_in *in, manifest_take *take, void *ctx);

/* Opens a stream on the backup's inventory (inventory.h), which lies at `place`
 * in the archive. Returns NULL if no copy of the inventory has the right CRC.
 */
FILE *tar_in_open(struct backup_in *in, const struct manifest_place *place);

/* Receives the next bytes of a file, which lie within its size. A skipped range
 * is a hole. Returns false to stop. */
typedef bool tar_in_take(void *ctx, uint64_t offset, const void *data,
			 size_t bytes);

/* Passes the content of a file in this archive to `take`, which may be NULL.
 * Returns NULL if all of the content was taken and matches the manifest's hash;
 * otherwise a text that describes the fault. It is fastest if files are read in
 * the order of entry->at. */
const char *tar_in_content(struct backup_in *in,
			   const struct manifest_entry *entry,
			   tar_in_take *take, void *ctx);

/* Like tar_in_content(), but take gets only the ranges that are not holes,
 * without their data. */
const char *tar_in_map(struct backup_in *in, const struct manifest_entry *entry,
		       tar_in_take *take, void *ctx);

#endif
