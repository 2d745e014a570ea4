/* Reads the members of a backup with libarchive, which starts anew for each. */
#include "client/cli/backup/tar_in.h"

#include <archive.h>
#include <archive_entry.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/cli.h"
#include "client/cli/backup/content_hash.h"
#include "client/cli/backup/tar_head.h"
#include "common/check.h"

/* --- contents --- */

struct cursor {
	struct backup_in *in;
	uint64_t at;
};

static la_ssize_t on_read(struct archive *archive, void *ctx, const void **data)
{
	struct cursor *cursor = ctx;
	ssize_t got = backup_in_read(cursor->in, cursor->at, data);

	(void)archive;
	if (got > 0)
		cursor->at += (uint64_t)got;
	return got;
}

static bool read_head(struct archive *archive, struct cursor *cursor,
		      uint64_t size)
{
	struct archive_entry *head;

	if (archive_read_support_format_tar(archive) != ARCHIVE_OK ||
	    archive_read_open(archive, cursor, NULL, on_read, NULL) !=
		    ARCHIVE_OK)
		return false;
	const int result = archive_read_next_header(archive, &head);

	/* A warning: the locale cannot show the name, which is not used. */
	return (result == ARCHIVE_OK || result == ARCHIVE_WARN) &&
	       (uint64_t)archive_entry_size(head) == size;
}

static bool read_data(struct archive *archive,
		      const struct manifest_entry *entry, tar_in_take *take,
		      void *ctx)
{
	const uint64_t size = entry->attr.size;
	uint8_t sha256[MANIFEST_HASH_BYTES];
	struct content_hash hash;
	const void *data;
	la_int64_t at;
	size_t bytes;
	int result;

	content_hash_begin(&hash);
	while ((result = archive_read_data_block(archive, &data, &bytes,
						 &at)) == ARCHIVE_OK) {
		const uint64_t offset = (uint64_t)at;

		if (bytes == 0) /* before the end of a hole */
			continue;
		if (offset < hash.next || offset > size ||
		    bytes > size - offset ||
		    (take != NULL && !take(ctx, offset, data, bytes)))
			break;
		content_hash_add(&hash, offset, data, bytes);
	}
	content_hash_end(&hash, sha256);
	return result == ARCHIVE_EOF &&
	       memcmp(sha256, entry->sha256, sizeof(sha256)) == 0;
}

const char *tar_in_content(struct backup_in *in,
			   const struct manifest_entry *entry,
			   tar_in_take *take, void *ctx)
{
	struct cursor cursor = {.in = in, .at = entry->at};
	struct archive *archive = archive_read_new();
	const char *fault = NULL;

	CHECK(archive != NULL);
	if (!read_head(archive, &cursor, entry->attr.size))
		fault = "header damaged";
	else if (!read_data(archive, entry, take, ctx))
		fault = "content damaged";
	archive_read_free(archive);
	return fault;
}

/* --- the manifest --- */

static bool read_all(struct backup_in *in, uint64_t at, char *to, size_t bytes)
{
	while (bytes > 0) {
		const void *data;
		ssize_t got = backup_in_read(in, at, &data);

		if (got <= 0)
			return false;
		const size_t part = (size_t)got < bytes ? (size_t)got : bytes;

		memcpy(to, data, part);
		to += part;
		at += part;
		bytes -= part;
	}
	return true;
}

/* The text has a CRC of its own, so it is found without trust in its header.
 * That is one block, or three if the size needs a pax record. */
static enum rfs_err parse_member(char *member, size_t bytes, uint64_t crc64,
				 struct manifest *manifest)
{
	for (size_t at = TAR_BLOCK_BYTES;
	     at <= 3 * TAR_BLOCK_BYTES && at < bytes;
	     at += 2 * TAR_BLOCK_BYTES) {
		size_t end = bytes;

		while (end > at && member[end - 1] != '\n')
			end--;
		if (backup_crc64(0, member + at, end - at) == crc64)
			return manifest_parse(member + at, end - at, manifest);
	}
	return RFS_ERR_CORRUPT;
}

bool tar_in_manifest(struct backup_in *in, struct manifest *manifest)
{
	const struct backup_end *end = backup_in_end(in);
	const uint64_t bytes = end->bytes - end->manifest_at;
	char *member = bytes < SIZE_MAX / 2 ? malloc(bytes) : NULL;
	enum rfs_err err = member != NULL ? RFS_ERR_CORRUPT : RFS_ERR_NOMEM;

	if (member != NULL && read_all(in, end->manifest_at, member, bytes))
		err = parse_member(member, bytes, end->manifest_crc64,
				   manifest);
	free(member);
	if (err == RFS_ERR_NOMEM)
		cli_fail(backup_in_path(in), err);
	else if (err == RFS_ERR_VERSION)
		fprintf(stderr,
			"raftfs: %s: written by a newer raftfs, which is "
			"needed "
			"to read it\n",
			backup_in_path(in));
	else if (err != RFS_ERR_OK)
		fprintf(stderr,
			"raftfs: %s: its manifest is damaged; tar(1) can still "
			"unpack the files that it stores\n",
			backup_in_path(in));
	return err == RFS_ERR_OK;
}
