/* Writes a backup: the tree as it is at one log index, into one file. */
#include "client/cli/backup/backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/backup/backup_clients.h"
#include "client/cli/backup/backup_read.h"
#include "client/cli/backup/backup_settings.h"
#include "client/cli/cli.h"
#include "client/cli/backup/content_hash.h"
#include "client/cli/backup/tar_in.h"
#include "client/cli/backup/tar_out.h"
#include "client/cli/files/schedule.h"
#include "client/lib/view.h"
#include "common/os/clock.h"
#include "common/units.h"

#define OPEN_TIMEOUT_NS (600 * NS_PER_SEC) /* a checkpoint of a large state */
#define AGAIN_NS	(500 * NS_PER_MS)
#define SHOW_NS		(200 * NS_PER_MS)

/* --- writing --- */

struct backup {
	struct transfer transfer;
	struct backup_out *out;
	struct tar_out *tar;
	char *text; /* the manifest */
	size_t text_bytes;
	FILE *manifest;
	struct manifest_head head;
	struct manifest_entry entry; /* its content is being written */
	struct content_hash hash;
	struct backup_first *names; /* of that entry, or NULL */
	bool hashing;
	uint64_t unsaved_count; /* of files that could not be read */
	int64_t shown_ns;
};

/* An incremental backup stores what changed; the manifest has the rest. */
static bool is_stored(const struct backup *backup,
		      const struct backup_piece *piece)
{
	const struct manifest_entry *entry = &piece->entry;

	if (entry->again)
		return piece->names->stored;
	if (entry->from != 0) /* an earlier backup has the content, or none */
		return false;
	return backup->head.since == 0 || piece->is_retried ||
	       entry->attr.version > backup->head.since;
}

static bool begin_entry(struct backup *backup, struct backup_piece *piece)
{
	struct manifest_entry *entry = &piece->entry;
	bool has_content = S_ISREG(entry->attr.mode) && entry->attr.size > 0 &&
			   !entry->again;

	if (piece->is_unreadable)
		entry->from = MANIFEST_NOT_SAVED;
	bool stored = is_stored(backup, piece);

	if (has_content && entry->from == 0) {
		entry->from = backup->head.index;
		entry->at = tar_out_at(backup->tar);
		backup->hashing = !piece->hashed;
		if (backup->hashing)
			content_hash_begin(&backup->hash);
	}
	const char *link = piece->names != NULL && entry->again
				   ? piece->names->path
				   : NULL;

	if (piece->names != NULL && !entry->again)
		piece->names->stored = stored;
	if (stored && !tar_out_entry(backup->tar, entry, piece->stretches,
				     piece->stretch_count, link))
		return false;
	/* Its hash is known when its last piece was written. */
	backup->entry = *entry;
	backup->names = piece->names;
	memset(entry, 0, sizeof(*entry));
	return true;
}

/* A later piece of a large file cannot be read. */
static bool withdraw_entry(struct backup *backup)
{
	backup->entry.from = MANIFEST_NOT_SAVED;
	backup->entry.at = 0;
	if (backup->names != NULL)
		backup->names->stored = false;
	return tar_out_withdraw(backup->tar, &backup->entry);
}

static bool put_piece(struct backup *backup, struct backup_piece *piece)
{
	if (piece->first && !begin_entry(backup, piece))
		return false;
	if (piece->is_unreadable && backup->entry.from != MANIFEST_NOT_SAVED &&
	    !withdraw_entry(backup))
		return false;
	const bool is_saved = backup->entry.from != MANIFEST_NOT_SAVED;

	if (piece->bytes > 0 && is_saved) {
		if (backup->hashing)
			content_hash_add(&backup->hash, piece->offset,
					 piece->data, piece->bytes);
		if (!tar_out_data(backup->tar, piece->offset, piece->data,
				  piece->bytes))
			return false;
		backup->transfer.done_bytes += piece->bytes;
	}
	if (!piece->last)
		return true;
	if (backup->hashing) {
		content_hash_end(&backup->hash, backup->entry.sha256);
		backup->hashing = false;
	}
	if (!is_saved) {
		backup_say("backup", backup->entry.path,
			   "no sound copy of its data can be read; not saved");
		memset(backup->entry.sha256, 0, sizeof(backup->entry.sha256));
		backup->unsaved_count++;
	}
	manifest_write(backup->manifest, &backup->entry);
	manifest_entry_free(&backup->entry);
	backup->transfer.done_files += is_saved;
	return true;
}

static void show(struct backup *backup)
{
	int64_t now_ns = clock_raw_ns();

	if (now_ns - backup->shown_ns < SHOW_NS)
		return;
	backup->shown_ns = now_ns;
	transfer_show(&backup->transfer);
}

static bool put_all(struct backup *backup, struct raftfs *fs,
		    const struct manifest *before)
{
	/* Two backups with one index cannot both hold contents. */
	struct backup_read *read =
		backup_read_new(&backup->transfer, fs, before,
				!manifest_is_unchanged(&backup->head));
	struct backup_piece *piece;
	bool ok = true;

	while (ok && (piece = backup_read_take(read)) != NULL) {
		ok = put_piece(backup, piece);
		backup_piece_free(piece);
		show(backup);
	}
	backup_read_free(read);
	return ok && backup->transfer.status == CLI_OK;
}

static bool put_first_member(struct backup *backup)
{
	char *text = NULL;
	size_t bytes = 0;
	FILE *out = open_memstream(&text, &bytes);

	if (out == NULL)
		return false;
	manifest_write_head(out, &backup->head);
	fclose(out);
	bool ok = tar_out_text(backup->tar, TAR_FIRST_NAME, text, bytes);

	free(text);
	return ok;
}

static bool put_manifest(struct backup *backup)
{
	bool ok = !ferror(backup->manifest);

	if (fclose(backup->manifest) != 0)
		ok = false;
	backup->manifest = NULL;
	if (!ok) {
		cli_fail("the manifest", RFS_ERR_NOMEM);
		return false;
	}
	return tar_out_end(backup->tar, backup->text, backup->text_bytes);
}

static bool write_backup(struct backup *backup, struct raftfs *fs,
			 const char *path, const struct manifest *before)
{
	backup->out = backup_out_new(path);
	if (backup->out == NULL)
		return false;
	backup->tar = tar_out_new(backup->out);
	backup->manifest = open_memstream(&backup->text, &backup->text_bytes);
	if (backup->tar == NULL || backup->manifest == NULL)
		return false;
	manifest_write_head(backup->manifest, &backup->head);
	return put_first_member(backup) && put_all(backup, fs, before) &&
	       put_manifest(backup) && backup_out_finish(backup->out);
}

static void free_backup(struct backup *backup)
{
	uint8_t unused[MANIFEST_HASH_BYTES];

	if (backup->hashing)
		content_hash_end(&backup->hash, unused);
	if (backup->manifest != NULL)
		fclose(backup->manifest);
	free(backup->text);
	free(backup->head.settings.quotas);
	free(backup->head.settings.clients);
	manifest_entry_free(&backup->entry);
	tar_out_free(backup->tar);
	backup_out_free(backup->out);
	transfer_fini(&backup->transfer);
}

/* --- the view --- */

struct stamped_view {
	struct raftfs_view shown;
	int64_t stamp_ns;
};

/* A view of one node; its leader has enough to do, so it is asked last. */
static enum rfs_err open_at(const struct cli *cli, const char *socket,
			    struct raftfs **fs, struct stamped_view *view)
{
	enum rfs_err err = raftfs_open(socket, fs);

	if (err != RFS_ERR_OK)
		return err;
	raftfs_set_timeout(*fs, OPEN_TIMEOUT_NS);
	err = raftfs_connect(*fs);
	if (err == RFS_ERR_OK)
		err = view_open_stamped(*fs, &view->shown, &view->stamp_ns);
	if (err == RFS_ERR_OK) {
		raftfs_set_timeout(*fs, cli->timeout_ns);
		return err;
	}
	raftfs_close(*fs);
	*fs = NULL;
	return err;
}

static enum rfs_err open_at_any(const struct cli *cli, bool say,
				struct raftfs **fs, struct stamped_view *view)
{
	size_t count = raftfs_endpoint_count(cli->fs);
	const char *leader = raftfs_endpoint(cli->fs);
	enum rfs_err worst = RFS_ERR_CLOSED;

	for (size_t i = 0; i <= count; i++) {
		const char *socket =
			i < count ? raftfs_endpoint_at(cli->fs, i) : leader;

		if (i < count && strcmp(socket, leader) == 0)
			continue;
		enum rfs_err err = open_at(cli, socket, fs, view);

		if (err == RFS_ERR_OK)
			return err;
		if (say)
			cli_fail(socket, err);
		if (err != RFS_ERR_CLOSED)
			worst = err;
	}
	return worst;
}

/* Nodes that were started a moment ago still fetch what they missed. */
static struct raftfs *open_view(const struct cli *cli,
				struct stamped_view *view)
{
	const struct timespec pause = {.tv_nsec = AGAIN_NS};
	int64_t until_ns = units_add_sat(clock_raw_ns(), cli->timeout_ns);
	struct raftfs *fs = NULL;
	enum rfs_err err;

	do {
		err = open_at_any(cli, false, &fs, view);
		if (err == RFS_ERR_NOT_WHOLE)
			nanosleep(&pause, NULL);
	} while (err == RFS_ERR_NOT_WHOLE && clock_raw_ns() < until_ns);
	if (err != RFS_ERR_OK)
		(void)!open_at_any(cli, true, &fs, view);
	return fs;
}

/* --- a whole backup --- */

static bool is_of_this_cluster(const struct backup_set *set,
			       const struct stamped_view *view)
{
	const struct manifest_head *head = &set->manifests[0].head;
	char when[BACKUP_WHEN_BYTES];

	if (strcmp(head->cluster, view->shown.cluster) == 0 &&
	    head->index <= view->shown.index &&
	    head->stamp_ns <= view->stamp_ns)
		return true;
	fprintf(stderr,
		"raftfs: %s: %s of cluster \"%s\" cannot be continued here: "
		"this "
		"is cluster \"%s\" at index %" PRIu64 "; make a full backup\n",
		backup_in_path(set->files[0]), backup_when(head, when),
		head->cluster, view->shown.cluster, view->shown.index);
	return false;
}

int backup_make(struct cli *cli, const char *path,
		const struct backup_set *before, enum backup_fallback fallback,
		struct backup_outcome *outcome)
{
	static const struct backup_set none;
	struct backup backup = {.hashing = false};
	struct stamped_view view;
	char when[BACKUP_WHEN_BYTES];
	struct raftfs *fs = open_view(cli, &view);
	bool ok = fs != NULL;

	*outcome = (struct backup_outcome){.bytes = 0};
	if (ok && before->count > 0 && !is_of_this_cluster(before, &view)) {
		ok = fallback == BACKUP_OR_FULL;
		before = &none;
	}
	if (!ok) {
		raftfs_close(fs);
		return CLI_FAILED;
	}
	transfer_begin(&backup.transfer, cli, "backup");
	backup.transfer.report.found_files = view.shown.inodes;
	backup.head = (struct manifest_head){.index = view.shown.index,
					     .ts_ns = view.shown.ts_ns,
					     .stamp_ns = view.stamp_ns};
	memcpy(backup.head.cluster, view.shown.cluster,
	       sizeof(view.shown.cluster));
	if (before->count > 0)
		backup.head.since = before->manifests[0].head.index;
	ok = backup_settings_read(fs, &backup.head.settings) &&
	     backup_clients_read(cli, fs, &backup.head.settings) &&
	     write_backup(&backup, fs, path,
			  before->count > 0 ? before->manifests : NULL);
	backup.transfer.quiet = !ok;
	transfer_summary(&backup.transfer);
	if (ok)
		backup_settings_say_omitted(&backup.head.settings, "backup");
	if (ok)
		fprintf(stderr, "backup: %s%s\n",
			backup_when(&backup.head, when),
			backup.unsaved_count > 0 ? ": NOT COMPLETE, see above; "
						   "all other files are saved"
						 : "");
	else
		fprintf(stderr, "raftfs: backup: not done%s\n",
			strcmp(path, "-") == 0 ? "; the output cannot be used"
					       : "; no file was made");
	int status = backup.transfer.status;

	ok = ok && backup.unsaved_count == 0;
	if (backup.out != NULL)
		*outcome = (struct backup_outcome){
			backup_out_bytes(backup.out),
			backup_out_lacks_room(backup.out)};
	free_backup(&backup);
	raftfs_close(fs);
	return ok ? CLI_OK : cli_worst(status, CLI_FAILED);
}

void backup_note(struct cli *cli, int64_t began_ns)
{
	DistributedFs__Schedules last = DISTRIBUTED_FS__SCHEDULES__INIT;

	last.last_backup_ns = began_ns;
	if (schedule_store(cli, SCHEDULES_LAST_BACKUP, &last) != RFS_ERR_OK)
		fprintf(stderr, "backup: it is complete, but the cluster did "
				"not record its time\n");
}
