/* Reads the members of a backup with libarchive, which starts anew for each. */
#include "client/cli/backup/tar_in.h"

#include <archive.h>
#include <archive_entry.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/cli.h"
#include "client/cli/backup/content_hash.h"
#include "client/cli/backup/tar_head.h"
#include "common/check.h"

/* Only very long names or extended attributes make a header longer. */
#define HEADER_MAX_BYTES 4096u

/* --- contents --- */

struct cursor {
	struct backup_in *in;
	uint64_t at;
	struct archive_entry *head;
	char *block; /* not NULL: read only this one block at a time */
};

static la_ssize_t on_read(struct archive *archive, void *ctx, const void **data)
{
	struct cursor *cursor = ctx;
	ssize_t got = -1;

	(void)archive;
	*data = cursor->block;
	if (cursor->block == NULL)
		got = backup_in_read(cursor->in, cursor->at, data);
	else if (backup_in_copy(cursor->in, cursor->at, cursor->block,
				TAR_BLOCK_BYTES))
		got = TAR_BLOCK_BYTES;
	if (got > 0)
		cursor->at += (uint64_t)got;
	return got;
}

static bool read_head(struct archive *archive, struct cursor *cursor,
		      uint64_t size)
{
	if (archive_read_support_format_tar(archive) != ARCHIVE_OK ||
	    archive_read_open(archive, cursor, NULL, on_read, NULL) !=
		    ARCHIVE_OK)
		return false;
	const int result = archive_read_next_header(archive, &cursor->head);

	/* A warning: the locale cannot show the name, which is not used. */
	return (result == ARCHIVE_OK || result == ARCHIVE_WARN) &&
	       (uint64_t)archive_entry_size(cursor->head) == size;
}

static bool ends_as_saved(struct content_hash *hash,
			  const struct manifest_entry *entry)
{
	uint8_t sha256[MANIFEST_HASH_BYTES];

	content_hash_end(hash, sha256);
	return memcmp(sha256, entry->sha256, sizeof(sha256)) == 0;
}

static bool read_data(struct archive *archive,
		      const struct manifest_entry *entry, tar_in_take *take,
		      void *ctx)
{
	const uint64_t size = entry->attr.size;
	struct content_hash hash;
	const void *data;
	la_int64_t at;
	size_t bytes;

	content_hash_begin(&hash);
	while (archive_read_data_block(archive, &data, &bytes, &at) ==
	       ARCHIVE_OK) {
		const uint64_t offset = (uint64_t)at;

		if (bytes == 0) /* before the end of a hole */
			continue;
		if (offset < hash.next || offset > size ||
		    bytes > size - offset ||
		    (take != NULL && !take(ctx, offset, data, bytes)))
			break;
		content_hash_add(&hash, offset, data, bytes);
	}
	return ends_as_saved(&hash, entry);
}

/* Reads a content without holes from this offset, and not by its header. */
static bool read_bare(struct backup_in *in, uint64_t at,
		      const struct manifest_entry *entry, tar_in_take *take,
		      void *ctx)
{
	struct content_hash hash;
	const void *data;
	ssize_t got;

	content_hash_begin(&hash);
	while (hash.next < entry->attr.size &&
	       (got = backup_in_read(in, at + hash.next, &data)) > 0) {
		const size_t bytes =
			MIN((uint64_t)got, entry->attr.size - hash.next);

		if (take != NULL && !take(ctx, hash.next, data, bytes))
			break;
		content_hash_add(&hash, hash.next, data, bytes);
	}
	return ends_as_saved(&hash, entry);
}

/* The hash tells where the data begins after a damaged header. */
static bool find_bare(struct backup_in *in, const struct manifest_entry *entry,
		      uint64_t *at)
{
	for (*at = entry->at + TAR_BLOCK_BYTES;
	     *at - entry->at <= HEADER_MAX_BYTES &&
	     *at + entry->attr.size <= backup_in_end(in)->manifest_at;
	     *at += TAR_BLOCK_BYTES)
		if (read_bare(in, *at, entry, NULL, NULL))
			return true;
	return false;
}

const char *tar_in_content(struct backup_in *in,
			   const struct manifest_entry *entry,
			   tar_in_take *take, void *ctx)
{
	struct cursor cursor = {.in = in, .at = entry->at};
	struct archive *archive = archive_read_new();
	uint64_t at;

	CHECK(archive != NULL);
	const bool ok = read_head(archive, &cursor, entry->attr.size)
				? read_data(archive, entry, take, ctx)
				: find_bare(in, entry, &at) &&
					  read_bare(in, at, entry, take, ctx);

	archive_read_free(archive);
	return ok ? NULL : TAR_IN_DAMAGED;
}

static bool read_map(struct archive_entry *head, tar_in_take *take, void *ctx)
{
	const la_int64_t size = archive_entry_size(head);
	la_int64_t at, bytes, end = 0;

	if (archive_entry_sparse_reset(head) == 0)
		return take(ctx, 0, NULL, (size_t)size);
	while (archive_entry_sparse_next(head, &at, &bytes) == ARCHIVE_OK) {
		if (at < end || bytes < 0 || bytes > size - at ||
		    (bytes > 0 &&
		     !take(ctx, (uint64_t)at, NULL, (size_t)bytes)))
			return false;
		end = at + bytes;
	}
	return true;
}

const char *tar_in_map(struct backup_in *in, const struct manifest_entry *entry,
		       tar_in_take *take, void *ctx)
{
	char block[TAR_BLOCK_BYTES];
	struct cursor cursor = {.in = in, .at = entry->at, .block = block};
	struct archive *archive = archive_read_new();
	uint64_t at;

	CHECK(archive != NULL);
	const bool ok = read_head(archive, &cursor, entry->attr.size)
				? read_map(cursor.head, take, ctx)
				: find_bare(in, entry, &at) &&
					  take(ctx, 0, NULL, entry->attr.size);

	archive_read_free(archive);
	return ok ? NULL : TAR_IN_DAMAGED;
}

/* --- the index --- */

static FILE *open_copy(struct backup_in *in, enum backup_copy copy,
		       const struct manifest_place *place)
{
	FILE *file = backup_in_stream(in, copy, place->at, place->bytes);
	uint64_t crc64 = 0;
	char block[BUFSIZ];

	if (file == NULL)
		return NULL;
	while (!feof(file) && !ferror(file))
		crc64 = backup_crc64(crc64, block,
				     fread(block, 1, sizeof(block), file));
	const bool is_sound =
		!ferror(file) && (crc64 == place->crc64 ||
				  (copy == BACKUP_COPY_MENDED &&
				   backup_in_mend(in, place->at, place->bytes,
						  crc64 ^ place->crc64)));

	fclose(file);
	return is_sound ? backup_in_stream(in, copy, place->at, place->bytes)
			: NULL;
}

FILE *tar_in_open(struct backup_in *in, const struct manifest_place *place)
{
	FILE *file = NULL;

	for (enum backup_copy copy = 0; !file && copy < BACKUP_COPIES; copy++)
		file = open_copy(in, copy, place);
	return file;
}

static bool read_copy(struct backup_in *in, enum backup_copy copy, uint64_t at,
		      char *data, size_t bytes)
{
	FILE *file = backup_in_stream(in, copy, at, bytes);

	if (file == NULL)
		return false;
	const bool ok = fread(data, bytes, 1, file) == 1;

	fclose(file);
	return ok;
}

/* The text has a CRC of its own, so it is found without trust in its header.
 * That is one block, or three if the size needs a pax record. */
static bool find_text(struct backup_in *in, enum backup_copy copy,
		      struct manifest_place *text)
{
	const struct backup_end *end = backup_in_end(in);
	char first, last[TAR_BLOCK_BYTES];

	text->at = end->manifest_at + TAR_BLOCK_BYTES;
	text->crc64 = end->manifest_crc64;
	if (!read_copy(in, copy, text->at, &first, 1))
		return false;
	if (first != '#')
		text->at += 2 * TAR_BLOCK_BYTES;
	if (text->at + sizeof(last) > end->bytes ||
	    !read_copy(in, copy, end->bytes - sizeof(last), last, sizeof(last)))
		return false;
	text->bytes = end->bytes - text->at;
	for (size_t i = sizeof(last); i > 0 && last[i - 1] != '\n'; i--)
		text->bytes--;
	return true;
}

static bool read_manifest(struct backup_in *in, struct manifest *manifest,
			  manifest_take *take, void *ctx)
{
	enum rfs_err err = RFS_ERR_CORRUPT;
	struct manifest_place text;
	FILE *file = NULL;

	for (enum backup_copy copy = 0; !file && copy < BACKUP_COPIES; copy++)
		if (find_text(in, copy, &text))
			file = open_copy(in, copy, &text);
	if (file != NULL) {
		err = manifest_read(file, manifest, take, ctx);
		fclose(file);
	}
	if (err == RFS_ERR_NOMEM)
		cli_fail(backup_in_path(in), err);
	else if (err == RFS_ERR_VERSION)
		fprintf(stderr,
			"raftfs: %s: written by a newer raftfs, which is "
			"needed to read it\n",
			backup_in_path(in));
	else if (err == RFS_ERR_CORRUPT)
		fprintf(stderr,
			"raftfs: %s: its manifest is damaged; tar(1) can still "
			"unpack the files that it stores\n",
			backup_in_path(in));
	return err == RFS_ERR_OK;
}

bool tar_in_head(struct backup_in *in, struct manifest *manifest)
{
	if (!read_manifest(in, manifest, NULL, NULL))
		return false;
	manifest->head.file_crc64 = backup_in_end(in)->crc64;
	manifest->head.is_damaged = backup_in_damage(in) != NULL;
	return true;
}

bool tar_in_names(struct backup_in *in, manifest_take *take, void *ctx)
{
	struct manifest manifest;

	if (!read_manifest(in, &manifest, take, ctx))
		return false;
	manifest_free(&manifest);
	return true;
}
