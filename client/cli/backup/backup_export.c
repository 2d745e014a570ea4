/* backup export: turns a chain of backups into one full, plain backup. */
#include <stdlib.h>
#include <sys/param.h>

#include "client/cli/backup/backup_content.h"
#include "client/cli/backup/backup_write.h"
#include "client/cli/backup/tar_head.h"
#include "client/cli/backup/tar_out.h"
#include "common/check.h"

/* A table of the inodes that were left out, for their other names. */
#define LOST_INODES 'l'

struct conversion {
	struct transfer transfer;
	struct scratch *map;
	struct backup_content *content;
	struct backup_write *write;
	bool has_failed; /* to write */
	/* The present file: */
	struct raftfs_stretch *stretches;
	size_t count, room;
	size_t next;	 /* the stretch that is being written */
	uint64_t offset; /* all before it is written */
};

static bool add_stretch(void *ctx, uint64_t offset, const void *data,
			size_t bytes)
{
	struct conversion *job = ctx;

	(void)data;
	if (job->count > 0 && job->stretches[job->count - 1].end == offset) {
		job->stretches[job->count - 1].end += bytes;
		return true;
	}
	if (job->count == job->room) {
		job->room *= 2;
		job->stretches = reallocarray(job->stretches, job->room,
					      sizeof(*job->stretches));
		CHECK(job->stretches != NULL);
	}
	job->stretches[job->count++] =
		(struct raftfs_stretch){offset, offset + bytes};
	return true;
}

static bool put(struct conversion *job, struct backup_piece piece)
{
	if (!job->has_failed)
		job->has_failed = !backup_write_piece(job->write, &piece);
	manifest_entry_free(&piece.entry);
	job->offset = piece.offset + piece.bytes;
	transfer_add_done(&job->transfer, piece.bytes);
	return !job->has_failed;
}

/* Stretches are widened to whole blocks, with zeros. */
static void pad_up_to(struct conversion *job, uint64_t offset)
{
	uint8_t zeros[TAR_BLOCK_BYTES] = {0};

	while (job->next < job->count && !job->has_failed) {
		const struct raftfs_stretch *stretch =
			&job->stretches[job->next];
		const uint64_t start = MAX(job->offset, stretch->start);
		const uint64_t end = MIN(offset, stretch->end);

		if (start < end)
			put(job,
			    (struct backup_piece){
				    .data = zeros,
				    .offset = start,
				    .bytes = MIN(end - start, sizeof(zeros))});
		else if (offset >= stretch->end)
			job->next++;
		else
			return;
	}
}

static bool put_data(void *ctx, uint64_t offset, const void *data, size_t bytes)
{
	struct conversion *job = ctx;

	pad_up_to(job, offset);
	return job->next < job->count &&
	       offset >= job->stretches[job->next].start &&
	       offset + bytes <= job->stretches[job->next].end &&
	       put(job, (struct backup_piece){.data = (uint8_t *)data,
					      .offset = offset,
					      .bytes = bytes});
}

/* The writer owns the strings of entry from the first piece to the last. */
static bool put_content(struct conversion *job,
			const struct manifest_entry *entry)
{
	struct backup_piece first = {.first = true, .entry = *entry};
	const struct scratch_key lost =
		scratch_key_of(LOST_INODES, entry->attr.ino);

	job->count = job->next = 0;
	const char *fault =
		backup_content_map(job->content, entry, add_stretch, job);

	job->count =
		tar_out_align(job->stretches, job->count, entry->attr.size);
	if (job->count != 1 || job->stretches[0].start != 0 ||
	    job->stretches[0].end != entry->attr.size) {
		first.stretches = job->stretches;
		first.stretch_count = job->count;
	}
	first.entry.from = 0;
	first.is_unreadable = fault != NULL;
	if (put(job, first) && fault == NULL)
		fault = backup_content_read(job->content, entry, NULL, put_data,
					    job);
	if (fault == NULL)
		pad_up_to(job, entry->attr.size);
	else if (!job->has_failed)
		backup_say(backup_content_path(job->content), entry->path,
			   fault);
	if (fault != NULL)
		scratch_put(job->map, &lost, "l", 1);
	inventory_keep_extents(job->map, entry->attr.ino);
	return put(job, (struct backup_piece){.last = true,
					      .is_unreadable = fault != NULL});
}

static void say_if_lost(const struct conversion *job,
			const struct manifest_entry *link)
{
	struct scratch_record lost = {
		.key = scratch_key_of(LOST_INODES, link->attr.ino)};

	if (scratch_get(job->map, &lost))
		backup_say("export", link->path,
			   "hard link to a file that was left out");
	free(lost.value);
}

static bool put_entry(void *ctx, struct manifest_entry *entry)
{
	const struct backup_piece whole = {
		.first = true, .entry = *entry, .last = true};

	if (entry->again)
		say_if_lost(ctx, entry);
	memset(entry, 0, sizeof(*entry));
	if (whole.entry.from == 0 || whole.entry.from == MANIFEST_NOT_SAVED)
		return put(ctx, whole);
	return put_content(ctx, &whole.entry);
}

static bool convert(const struct backup_set *set, struct backup_out *out)
{
	struct manifest_head head = *backup_set_head(set);
	struct conversion job = {.map = set->map,
				 .content = backup_content_new(set),
				 .stretches = calloc(1, sizeof(*job.stretches)),
				 .room = 1};
	char when[BACKUP_WHEN_BYTES];

	CHECK(job.stretches != NULL);
	transfer_begin(&job.transfer, NULL, "export");
	job.transfer.report.found_files = head.name_count;
	job.transfer.total_bytes = head.data_bytes;
	head.since = head.follows_crc64 = 0;
	head.is_compact = false;
	job.write = backup_write_new(out, &head, set->map, &job.transfer);
	const bool ok = job.write != NULL &&
			backup_set_walk(set, put_entry, &job) &&
			backup_write_finish(job.write);

	job.transfer.quiet = !ok;
	transfer_summary(&job.transfer);
	if (ok)
		fprintf(stderr, "export: %s%s\n", backup_when(&head, when),
			head.unsaved_count > 0 ? ": NOT COMPLETE, see above"
					       : "");
	backup_write_free(job.write);
	backup_content_free(job.content);
	free(job.stretches);
	return ok && head.unsaved_count == 0;
}

int backup_export(char **from, size_t count, const char *to)
{
	struct backup_out *out = NULL;
	struct backup_set set;
	const bool is_open =
		count == 1 ? backup_set_open_chain(&set, from[0])
			   : backup_set_open_damaged(&set, from, count);

	if (is_open && backup_set_is_chain(&set) &&
	    backup_set_load_inventory(&set))
		out = backup_out_new(to);
	backup_set_say_damage(&set);
	const bool ok = out != NULL && convert(&set, out);

	backup_out_free(out);
	backup_set_free(&set);
	return ok ? CLI_OK : CLI_FAILED;
}
