/* Writes the members of a tar archive: header, data and padding. */
#include "client/cli/backup/tar_out.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/cli.h"
#include "client/cli/backup/tar_head.h"
#include "common/check.h"
#include "common/units.h"

/* The spare has this room beside its texts. Headers, padding and the seal take
 * less than 5 KiB. The rest keeps one bad block from hitting both copies. */
#define SPARE_EXTRA_BYTES (9u * 1024)

struct tar_out {
	struct backup_out *out;
	uint64_t offset;       /* in the file being written */
	uint64_t left_bytes;   /* of the data that the last header announced */
	uint64_t member_at;    /* where that header begins, */
	uint64_t member_crc64; /* and the CRC up to there */
};

static const char zeros[2 * TAR_BLOCK_BYTES];

struct tar_out *tar_out_new(struct backup_out *out)
{
	struct tar_out *tar = calloc(1, sizeof(*tar));

	if (tar == NULL)
		cli_fail("tar archive", RFS_ERR_NOMEM);
	else
		tar->out = out;
	return tar;
}

void tar_out_free(struct tar_out *tar)
{
	free(tar);
}

size_t tar_out_align(struct raftfs_stretch *stretches, size_t count,
		     uint64_t size)
{
	size_t kept = 0;

	for (size_t i = 0; i < count; i++) {
		struct raftfs_stretch wide = stretches[i];

		wide.start -= wide.start % TAR_BLOCK_BYTES;
		wide.end += tar_padding(wide.end);
		if (wide.end > size)
			wide.end = size;
		if (kept > 0 && stretches[kept - 1].end >= wide.start)
			stretches[kept - 1].end = wide.end;
		else
			stretches[kept++] = wide;
	}
	return kept;
}

/* --- headers --- */

static uint64_t data_bytes(const struct tar_member *member)
{
	const struct raftfs_attr *attr = &member->entry->attr;
	uint64_t bytes = 0;

	if (!S_ISREG(attr->mode) || member->link != NULL)
		return 0;
	if (member->stretches == NULL)
		return attr->size;
	for (size_t i = 0; i < member->stretch_count; i++)
		bytes += member->stretches[i].end - member->stretches[i].start;
	return bytes;
}

static bool put_head(struct tar_out *tar, const struct tar_member *member)
{
	size_t bytes;
	char *head = tar_head_format(member, &bytes);

	CHECK(tar->left_bytes == 0);
	if (head == NULL) {
		cli_fail(member->name, RFS_ERR_NOMEM);
		return false;
	}
	tar->member_at = tar_out_at(tar);
	tar->member_crc64 = backup_out_crc64(tar->out);
	const bool ok = backup_out_write(tar->out, head, bytes);

	free(head);
	tar->offset = 0;
	tar->left_bytes = data_bytes(member);
	return ok;
}

static char *tree_path(const char *path, uint32_t mode)
{
	char *joined;

	if (strcmp(path, ".") == 0)
		return strdup(TAR_TREE_NAME "/");
	return asprintf(&joined, TAR_TREE_NAME "/%s%s", path,
			S_ISDIR(mode) ? "/" : "") < 0
		       ? NULL
		       : joined;
}

bool tar_out_entry(struct tar_out *tar, const struct manifest_entry *entry,
		   const struct raftfs_stretch *stretches, size_t count,
		   const char *link)
{
	const uint32_t mode = entry->attr.mode;

	if (S_ISSOCK(mode))
		return true;
	char *name = tree_path(entry->path, mode);
	char *first = link != NULL ? tree_path(link, mode) : NULL;
	const struct tar_member member = {.name = name,
					  .entry = entry,
					  .link = first,
					  .stretches = stretches,
					  .stretch_count = count};
	bool ok = name != NULL && (link == NULL || first != NULL);

	if (ok)
		ok = put_head(tar, &member);
	else
		cli_fail(entry->path, RFS_ERR_NOMEM);
	free(name);
	free(first);
	return ok;
}

/* --- contents --- */

bool tar_out_data(struct tar_out *tar, uint64_t offset, const void *data,
		  size_t bytes)
{
	CHECK(offset >= tar->offset && bytes <= tar->left_bytes);
	tar->offset = offset + bytes;
	tar->left_bytes -= bytes;
	if (!backup_out_write(tar->out, data, bytes))
		return false;
	return tar->left_bytes > 0 ||
	       backup_out_write(tar->out, zeros, tar_padding(tar_out_at(tar)));
}

bool tar_out_withdraw(struct tar_out *tar, const struct manifest_entry *entry)
{
	char target[] = "raftfs: this file could not be read for the backup";
	struct manifest_entry link = {
		.path = entry->path, .attr = entry->attr, .target = target};

	if (backup_out_rewind(tar->out, tar->member_at, tar->member_crc64)) {
		tar->left_bytes = 0;
		return true;
	}
	while (tar->left_bytes > 0)
		if (!tar_out_data(tar, tar->offset, zeros,
				  MIN(tar->left_bytes, sizeof(zeros))))
			return false;
	link.attr.mode = S_IFLNK | 0777;
	link.attr.size = 0;
	return tar_out_entry(tar, &link, NULL, 0, NULL);
}

static bool put_own_head(struct tar_out *tar, const char *name, uint64_t bytes)
{
	const struct manifest_entry entry = {
		.attr = {.mode = S_IFREG | 0600, .size = bytes}};
	const struct tar_member member = {.name = name, .entry = &entry};

	return put_head(tar, &member);
}

bool tar_out_text(struct tar_out *tar, const char *name, const void *text,
		  size_t bytes)
{
	return put_own_head(tar, name, bytes) &&
	       tar_out_data(tar, 0, text, bytes);
}

/* A member with this text, and then all that was written to `rest`. */
static bool put_file(struct tar_out *tar, const char *name, const char *text,
		     FILE *rest, struct manifest_place *place)
{
	size_t bytes = strlen(text);
	char block[16384];

	*place = (struct manifest_place){.bytes = bytes +
						  (uint64_t)ftello(rest)};
	if (!put_own_head(tar, name, place->bytes))
		return false;
	place->at = tar_out_at(tar);
	while (tar_out_data(tar, tar->offset, text, bytes)) {
		place->crc64 = backup_crc64(place->crc64, text, bytes);
		if (tar->left_bytes == 0)
			return true;
		bytes = MIN(tar->left_bytes, sizeof(block));
		if ((text != block && fseeko(rest, 0, SEEK_SET) != 0) ||
		    fread(block, bytes, 1, rest) != 1)
			return cli_fail_errno(name) == CLI_OK;
		text = block;
	}
	return false;
}

uint64_t tar_out_at(struct tar_out *tar)
{
	return backup_out_bytes(tar->out);
}

/* --- the index --- */

struct index {
	struct manifest_head *head;
	FILE *records;
	FILE *names;
	struct backup_end end;
};

/* Every copy has the offsets of the main one, which lies so many bytes on. */
static bool put_index(struct tar_out *tar, struct index *index,
		      uint64_t ahead_bytes)
{
	struct manifest_place manifest;

	if (!put_file(tar, TAR_INVENTORY_NAME, "", index->records,
		      &index->head->inventory))
		return false;
	index->head->inventory.at += ahead_bytes;
	index->end.manifest_at = tar_out_at(tar) + ahead_bytes;
	char *text = manifest_head_text(index->head);
	const bool ok =
		put_file(tar, TAR_MANIFEST_NAME, text, index->names, &manifest);

	free(text);
	index->end.bytes = tar_out_at(tar) + ahead_bytes;
	index->end.crc64 = backup_out_crc64(tar->out);
	index->end.manifest_crc64 = manifest.crc64;
	return ok;
}

static bool put_spare(struct tar_out *tar, struct index *index)
{
	char *text = manifest_head_text(index->head);
	uint64_t bytes = strlen(text) + (uint64_t)ftello(index->records) +
			 (uint64_t)ftello(index->names) + SPARE_EXTRA_BYTES;

	free(text);
	bytes += tar_padding(bytes);
	if (!put_own_head(tar, TAR_SPARE_NAME, bytes))
		return false;
	const uint64_t end = tar_out_at(tar) + bytes;

	tar->left_bytes = 0; /* its data is made of members */
	backup_out_begin_spare(tar->out);
	bool ok = put_index(tar, index, bytes) &&
		  backup_out_seal_spare(tar->out, index->end);

	CHECK(tar_out_at(tar) < end);
	while (ok && tar_out_at(tar) < end)
		ok = backup_out_write(tar->out, zeros, TAR_BLOCK_BYTES);
	return ok;
}

bool tar_out_end(struct tar_out *tar, struct manifest_head *head, FILE *records,
		 FILE *names)
{
	struct index index = {.head = head, .records = records, .names = names};
	char text[BACKUP_END_BYTES];

	if (!put_spare(tar, &index) || !put_index(tar, &index, 0))
		return false;
	backup_end_format(&index.end, text);
	const struct manifest_entry entry = {
		.attr = {.mode = S_IFREG | 0600,
			 .size = sizeof(text),
			 .mtime_ns = backup_end_checksum(text) * NS_PER_SEC}};
	const struct tar_member last = {.name = BACKUP_END_NAME,
					.entry = &entry};

	return put_head(tar, &last) &&
	       tar_out_data(tar, 0, text, sizeof(text)) &&
	       backup_out_write(tar->out, zeros, sizeof(zeros)) &&
	       backup_out_seal_index_file(tar->out, index.end);
}
