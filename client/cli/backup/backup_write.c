/* Turns pieces into tar members, lines of the manifest and records of the
 * inventory. The last two wait in temporary files. */
#include "client/cli/backup/backup_write.h"

#include <inttypes.h>
#include <stdlib.h>

#include "client/cli/backup/content_hash.h"
#include "client/cli/backup/tar_head.h"
#include "client/cli/backup/tar_out.h"
#include "common/check.h"
#include "common/units.h"

/* A table from an inode to the attributes and path of its member. */
#define FIRST_NAMES 'f'

struct backup_write {
	struct backup_out *out;
	struct manifest_head *head;
	struct scratch *map;
	struct transfer *transfer;
	struct tar_out *tar;
	FILE *manifest;
	FILE *records;
	struct manifest_entry entry; /* its content is being written */
	uint64_t parent_ino;
	char *reason;	/* why that content cannot be read, or NULL */
	bool is_member; /* the archive has that entry under its name */
	bool hashing;
	struct content_hash hash;
	size_t batch_bytes;
	uint8_t batch[RAFTFS_WINDOW_BYTES]; /* spans for the next member */
};

/* --- the plain form --- */

static void note_first_name(const struct backup_write *write)
{
	const struct manifest_entry *entry = &write->entry;
	const struct scratch_key key =
		scratch_key_of(FIRST_NAMES, entry->attr.ino);
	const size_t bytes = sizeof(entry->attr) + strlen(entry->path) + 1;
	char *value = malloc(bytes);

	CHECK(value != NULL);
	memcpy(mempcpy(value, &entry->attr, sizeof(entry->attr)), entry->path,
	       bytes - sizeof(entry->attr));
	scratch_put(write->map, &key, value, bytes);
	free(value);
}

/* A further name is a member only if the first one is. */
static bool put_link(const struct backup_write *write)
{
	struct manifest_entry link = write->entry;
	struct scratch_record first = {
		.key = scratch_key_of(FIRST_NAMES, link.attr.ino)};

	if (!scratch_get(write->map, &first))
		return true;
	memcpy(&link.attr, first.value, sizeof(link.attr));
	const bool ok = tar_out_entry(write->tar, &link, NULL, 0,
				      first.value + sizeof(link.attr));

	free(first.value);
	return ok;
}

/* An incremental backup stores what changed; the manifest has the rest. */
static bool begin_member(struct backup_write *write,
			 const struct backup_piece *piece)
{
	struct manifest_entry *entry = &write->entry;
	const struct manifest_head *head = write->head;

	if (entry->again)
		return put_link(write);
	write->is_member =
		entry->from == 0 && (head->since == 0 || piece->is_retried ||
				     entry->attr.version > head->since);
	if (!write->is_member)
		return true;
	if (S_ISREG(entry->attr.mode) && entry->attr.size > 0) {
		entry->from = head->index;
		entry->at = tar_out_at(write->tar);
		write->hashing = !piece->hashed;
		if (write->hashing)
			content_hash_begin(&write->hash);
	}
	return tar_out_entry(write->tar, entry, piece->stretches,
			     piece->stretch_count, NULL);
}

static bool put_plain(struct backup_write *write,
		      const struct backup_piece *piece)
{
	if (piece->first && !begin_member(write, piece))
		return false;
	if (write->is_member && piece->is_unreadable) {
		write->is_member = false;
		return tar_out_withdraw(write->tar, &write->entry);
	}
	if (!write->is_member || piece->bytes == 0)
		return true;
	if (write->hashing)
		content_hash_add(&write->hash, piece->offset, piece->data,
				 piece->bytes);
	write->transfer->done_bytes += piece->bytes;
	return tar_out_data(write->tar, piece->offset, piece->data,
			    piece->bytes);
}

/* --- the compact form --- */

static bool flush_batch(struct backup_write *write)
{
	const size_t bytes = write->batch_bytes;
	char name[48];

	if (bytes == 0)
		return true;
	write->batch_bytes = 0;
	snprintf(name, sizeof(name), TAR_DATA_NAME "/%" PRIu64,
		 tar_out_at(write->tar));
	return tar_out_text(write->tar, name, write->batch, bytes);
}

static void note_span(const struct backup_write *write,
		      struct inventory_span *span, const uint8_t *data)
{
	content_hash_of(data, span->bytes, span->sha256);
	inventory_add_span(write->map, INVENTORY_STORED, span);
	inventory_write_span(write->records, span);
	write->transfer->done_bytes += span->bytes;
}

/* Spans are only added. So the reader, which looked earlier, has read all that
 * is missing now; unless the map has failed, and finds nothing any more. */
static bool put_missing(struct backup_write *write,
			const struct backup_piece *piece,
			struct view_extent rest)
{
	struct inventory_span span;
	struct view_extent part;

	while (rest.bytes > 0) {
		if (inventory_cut(write->map, INVENTORY_STORED, &rest, &part,
				  &span))
			continue;
		if (scratch_has_failed(write->map) ||
		    (span.bytes > sizeof(write->batch) - write->batch_bytes &&
		     !flush_batch(write)))
			return false;
		CHECK(piece->data != NULL);
		const uint8_t *data =
			piece->data + (part.offset - piece->offset);

		span.at = tar_out_at(write->tar) + TAR_BLOCK_BYTES +
			  write->batch_bytes;
		note_span(write, &span, data);
		memcpy(write->batch + write->batch_bytes, data, span.bytes);
		write->batch_bytes += span.bytes;
	}
	return true;
}

static bool is_one_new_span(const struct backup_write *write,
			    const struct backup_piece *piece,
			    struct inventory_span *span)
{
	if (piece->extent_count != 1 || piece->data == NULL)
		return false;
	struct view_extent rest = piece->extents[0], part;

	return !inventory_cut(write->map, INVENTORY_STORED, &rest, &part,
			      span) &&
	       span->bytes == write->entry.attr.size;
}

/* tar(1) lists every name of a full backup. A file that it cannot give is a
 * dangling link, so that nobody takes an unpacked tree for complete. Whole
 * seconds keep a header to one block. */
static bool put_name(struct backup_write *write,
		     const struct backup_piece *piece)
{
	char advice[] = "this backup is compact; use: raftfs backup export";
	struct manifest_entry shown = write->entry;
	struct inventory_span span;
	const bool has_data = is_one_new_span(write, piece, &span);

	shown.attr.mtime_ns -= shown.attr.mtime_ns % NS_PER_SEC;
	if (shown.again ||
	    (S_ISREG(shown.attr.mode) && shown.attr.size > 0 && !has_data))
		shown = (struct manifest_entry){.path = shown.path,
						.attr.mode = S_IFLNK | 0777,
						.target = advice};
	if (!flush_batch(write) ||
	    !tar_out_entry(write->tar, &shown, NULL, 0, NULL))
		return false;
	if (!has_data)
		return true;
	span.at = tar_out_at(write->tar);
	note_span(write, &span, piece->data);
	return tar_out_data(write->tar, 0, piece->data, span.bytes);
}

static bool put_compact(struct backup_write *write,
			const struct backup_piece *piece)
{
	if (write->entry.from == MANIFEST_NOT_SAVED)
		return true;
	if (piece->first && write->head->since == 0 && !put_name(write, piece))
		return false;
	for (size_t i = 0; i < piece->extent_count; i++)
		if (!put_missing(write, piece, piece->extents[i]))
			return false;
	return true;
}

/* --- both forms --- */

static void say_unsaved(struct backup_write *write)
{
	char text[512];

	snprintf(text, sizeof(text), "not saved: %s",
		 write->reason != NULL
			 ? write->reason
			 : "no sound copy of its data can be read");
	backup_say("backup", write->entry.path, text);
	free(write->reason);
	write->reason = NULL;
}

static void end_entry(struct backup_write *write)
{
	struct manifest_entry *entry = &write->entry;

	if (write->hashing)
		content_hash_end(&write->hash, entry->sha256);
	if (entry->from == MANIFEST_NOT_SAVED) {
		say_unsaved(write);
		entry->at = 0;
		memset(entry->sha256, 0, sizeof(entry->sha256));
		write->head->unsaved_count++;
	} else {
		write->transfer->done_files++;
	}
	if (write->is_member && !S_ISDIR(entry->attr.mode) &&
	    entry->attr.nlink > 1)
		note_first_name(write);
	if (write->head->is_compact)
		inventory_add_name(write->map, write->parent_ino, entry);
	else
		manifest_write(write->manifest, entry);
	write->head->name_count++;
	if (S_ISREG(entry->attr.mode) && !entry->again)
		write->head->data_bytes += entry->attr.blocks * 512;
	write->hashing = write->is_member = false;
	manifest_entry_free(entry);
}

static bool has_kept_all(const struct backup_write *write)
{
	if (scratch_has_failed(write->map))
		return false;
	if (!ferror(write->manifest) && !ferror(write->records))
		return true;
	scratch_say(errno);
	return false;
}

bool backup_write_piece(struct backup_write *write, struct backup_piece *piece)
{
	if (piece->first) {
		write->entry = piece->entry;
		write->parent_ino = piece->parent_ino;
		memset(&piece->entry, 0, sizeof(piece->entry));
	}
	if (piece->is_unreadable)
		write->entry.from = MANIFEST_NOT_SAVED;
	if (write->reason == NULL) {
		write->reason = piece->reason;
		piece->reason = NULL;
	}
	if (!(write->head->is_compact ? put_compact : put_plain)(write, piece))
		return false;
	for (size_t i = 0; i < piece->extent_count; i++)
		inventory_add_extent(write->map, write->entry.attr.ino,
				     &piece->extents[i]);
	if (piece->last)
		end_entry(write);
	return has_kept_all(write);
}

bool backup_write_finish(struct backup_write *write)
{
	struct manifest_head *head = write->head;

	head->tree_crc64 =
		inventory_write(write->map, head->is_compact, write->records);
	fflush(write->records);
	fflush(write->manifest);
	return has_kept_all(write) && flush_batch(write) &&
	       tar_out_end(write->tar, head, write->records, write->manifest) &&
	       backup_out_finish(write->out);
}

struct backup_write *backup_write_new(struct backup_out *out,
				      struct manifest_head *head,
				      struct scratch *map,
				      struct transfer *transfer)
{
	struct backup_write *write = calloc(1, sizeof(*write));

	CHECK(write != NULL);
	head->name_count = head->unsaved_count = 0;
	head->inventory.at = 0;
	write->out = out;
	write->head = head;
	write->map = map;
	write->transfer = transfer;
	write->tar = tar_out_new(out);
	write->manifest = scratch_open_file();
	write->records = write->manifest != NULL ? scratch_open_file() : NULL;
	char *text = manifest_head_text(head);
	const bool ok =
		write->tar != NULL && write->records != NULL &&
		tar_out_text(write->tar, TAR_FIRST_NAME, text, strlen(text));

	free(text);
	if (ok)
		return write;
	backup_write_free(write);
	return NULL;
}

void backup_write_free(struct backup_write *write)
{
	if (write == NULL)
		return;
	if (write->hashing)
		content_hash_end(&write->hash, write->entry.sha256);
	if (write->manifest != NULL)
		fclose(write->manifest);
	if (write->records != NULL)
		fclose(write->records);
	manifest_entry_free(&write->entry);
	free(write->reason);
	tar_out_free(write->tar);
	free(write);
}
