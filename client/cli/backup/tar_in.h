/* Reads a backup's tar archive: the manifest, and the contents that it lists.
 *
 * The manifest says where each member begins, and the end of the file says
 * where the manifest does. No member is found by way of another, so damage to
 * one costs no other. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_TAR_IN_H
#define RAFTFS_CLIENT_CLI_BACKUP_TAR_IN_H

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/manifest.h"

#define TAR_IN_DAMAGED "content damaged"

/* Read the head of the manifest. False: said. */
bool tar_in_head(struct backup_in *in, struct manifest *manifest);

/* Give the names of a plain backup to take. False: said, or take refused. */
bool tar_in_names(struct backup_in *in, manifest_take *take, void *ctx);

/* A stream of the inventory. NULL: no copy has its CRC. */
FILE *tar_in_open(struct backup_in *in, const struct manifest_place *place);

/* Takes the next bytes of a content, which lie within the file's size; what was
 * passed over is a hole. False: no more is wanted. */
typedef bool tar_in_take(void *ctx, uint64_t offset, const void *data,
			 size_t bytes);

/* Give the content of entry, which this backup stores, to take (may be NULL).
 * Returns NULL if all of it was taken and has the hash of the manifest; else
 * what is wrong, for a message. Fastest in the order of entry->at. */
const char *tar_in_content(struct backup_in *in,
			   const struct manifest_entry *entry,
			   tar_in_take *take, void *ctx);

/* The same for the stretches of the content; take gets no data. */
const char *tar_in_map(struct backup_in *in, const struct manifest_entry *entry,
		       tar_in_take *take, void *ctx);

#endif
