/* Writes a backup: the tree as it is at one log index, into one file. */
#include "client/cli/backup/backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/backup/backup_clients.h"
#include "client/cli/backup/backup_write.h"
#include "client/cli/backup/backup_settings.h"
#include "client/cli/cli.h"
#include "client/cli/files/schedule.h"
#include "client/cli/who/inquiry.h"
#include "client/lib/view.h"
#include "common/os/clock.h"
#include "common/units.h"

#define OPEN_TIMEOUT_NS (600 * NS_PER_SEC) /* a checkpoint of a large state */
#define FILLING_NS                                                             \
	(10 * NS_PER_SEC) /* the wait for a node that has all data             \
			   */
#define AGAIN_NS (500 * NS_PER_MS)

/* --- writing --- */

struct backup {
	struct transfer transfer;
	struct backup_out *out;
	struct backup_set base; /* it has a map even if it has no files */
	struct manifest_head head;
};

static bool write_backup(struct backup *backup, struct raftfs *fs,
			 const char *path)
{
	backup->out = backup_out_new(path);
	if (backup->out == NULL)
		return false;
	struct backup_write *write =
		backup_write_new(backup->out, &backup->head, backup->base.map,
				 &backup->transfer);

	if (write == NULL)
		return false;
	struct backup_read *read = backup_read_new(
		&backup->transfer, fs, &backup->head, backup->base.map);
	struct backup_piece *piece;
	bool ok = true;

	while (ok && (piece = backup_read_take(read)) != NULL) {
		ok = backup_write_piece(write, piece);
		transfer_add_done(&backup->transfer,
				  piece->is_unchanged ? 0 : piece->bytes);
		backup_piece_free(piece);
	}
	backup_read_free(read);
	ok = ok && backup->transfer.status == CLI_OK &&
	     backup_write_finish(write);
	backup_write_free(write);
	return ok;
}

static void free_backup(struct backup *backup)
{
	free(backup->head.settings.quotas);
	free(backup->head.settings.clients);
	backup_set_free(&backup->base);
	backup_out_free(backup->out);
	transfer_fini(&backup->transfer);
}

/* --- the view --- */

struct stamped_view {
	enum view_need need;
	struct raftfs_view shown;
	int64_t stamp_ns;
	char unsent[CLI_UNSENT_BYTES]; /* the hosts whose changes it may lack */
};

/* A view of one node; its leader has enough to do, so it is asked last. */
static enum rfs_err open_at(const struct cli *cli, const char *socket,
			    struct raftfs **fs, struct stamped_view *view)
{
	struct raftfs_space space;
	enum rfs_err err = raftfs_open(socket, fs);

	if (err != RFS_ERR_OK)
		return err;
	if (cli->has_timeout)
		raftfs_set_timeout(*fs, cli->timeout_ns);
	cli_set_reading(cli, *fs);
	err = raftfs_connect(*fs);
	/* The long limit is not for a node that lacks a quorum. */
	if (err == RFS_ERR_OK)
		err = raftfs_statfs(*fs, &space);
	raftfs_set_timeout(*fs, OPEN_TIMEOUT_NS);
	if (err == RFS_ERR_OK)
		err = view_open_stamped(*fs, view->need, &view->shown,
					&view->stamp_ns);
	if (err == RFS_ERR_OK) {
		snprintf(view->unsent, sizeof(view->unsent), "%s",
			 raftfs_reason());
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
		/* A witness must not end the wait for a data node. */
		if (err != RFS_ERR_CLOSED &&
		    (err != RFS_ERR_NOTSUP || worst == RFS_ERR_CLOSED))
			worst = err;
	}
	return worst;
}

/* Nodes that were started a moment ago still fetch what they missed. One that
 * cannot is better than no backup (E9g). */
static struct raftfs *open_view(const struct cli *cli, enum view_need need,
				struct stamped_view *view)
{
	const struct timespec pause = {.tv_nsec = AGAIN_NS};
	const int64_t began_ns = clock_raw_ns();
	struct raftfs *fs = NULL;

	view->need = need;
	enum rfs_err err = open_at_any(cli, false, &fs, view);

	while (err == RFS_ERR_NOT_WHOLE &&
	       clock_raw_ns() - began_ns < cli->timeout_ns) {
		nanosleep(&pause, NULL);
		if (clock_raw_ns() - began_ns >= FILLING_NS)
			view->need = VIEW_NEEDS_NAMES;
		err = open_at_any(cli, false, &fs, view);
	}
	view->need = VIEW_NEEDS_NAMES;
	if (err != RFS_ERR_OK)
		err = open_at_any(cli, true, &fs, view);
	return err == RFS_ERR_OK ? fs : NULL;
}

bool backup_find_cluster(const struct cli *cli, char name[RAFTFS_CLUSTER_MAX])
{
	struct stamped_view view;
	struct raftfs *fs = open_view(cli, VIEW_NEEDS_NAMES, &view);

	if (fs == NULL)
		return false;
	memcpy(name, view.shown.cluster, RAFTFS_CLUSTER_MAX);
	raftfs_close(fs);
	return true;
}

/* --- a whole backup --- */

static bool is_of_this_cluster(const struct backup_set *set,
			       const struct stamped_view *view, bool says)
{
	const struct manifest_head *head = &set->manifests[0].head;
	char when[BACKUP_WHEN_BYTES];

	if (strcmp(head->cluster, view->shown.cluster) == 0 &&
	    head->index <= view->shown.index &&
	    head->stamp_ns <= view->stamp_ns)
		return true;
	if (!says)
		return false;
	fprintf(stderr,
		"raftfs: %s: %s of cluster \"%s\" cannot be continued here: "
		"this "
		"is cluster \"%s\" at index %" PRIu64 "; make a full backup\n",
		backup_in_path(set->files[0]), backup_when(head, when),
		head->cluster, view->shown.cluster, view->shown.index);
	return false;
}

static bool is_undamaged(const struct backup_set *base)
{
	if (!backup_set_say_damage(base))
		return true;
	backup_say("backup", backup_in_path(base->files[base->count - 1]),
		   "not continued: its chain must be whole, and in the same "
		   "directory; a full backup is needed");
	return false;
}

static bool load_base(struct backup_set *base, const struct backup_set *before,
		      enum backup_form form)
{
	char *path = (char *)backup_in_path(before->files[0]);

	if (backup_set_head(before)->is_compact)
		return backup_set_open_chain(base, path) &&
		       backup_set_load_inventory(base) && is_undamaged(base);
	if (form != BACKUP_AS_BEFORE) {
		backup_say("backup", path,
			   "it is plain, so compact backups must begin with a "
			   "full one");
		return false;
	}
	return backup_set_open(base, &path, 1) && is_undamaged(base) &&
	       backup_set_load_inventory(base) &&
	       backup_set_walk(base, inventory_load_inode, base->map);
}

static bool choose_base(struct backup *backup, const struct backup_set *before,
			enum backup_form form, const struct stamped_view *view)
{
	struct manifest_head *head = &backup->head;

	*head = (struct manifest_head){.index = view->shown.index,
				       .ts_ns = view->shown.ts_ns,
				       .stamp_ns = view->stamp_ns,
				       .is_compact = form != BACKUP_AS_BEFORE};
	memcpy(head->cluster, view->shown.cluster, sizeof(head->cluster));
	if (before->count > 0 &&
	    is_of_this_cluster(before, view, form != BACKUP_COMPACT_OR_FULL) &&
	    load_base(&backup->base, before, form)) {
		const struct manifest_head *base =
			backup_set_head(&backup->base);

		head->since = base->index;
		head->follows_crc64 = base->file_crc64;
		head->is_compact = base->is_compact;
		return true;
	}
	backup_set_free(&backup->base);
	if (before->count == 0 || form == BACKUP_COMPACT_OR_FULL)
		backup->base.map = scratch_new();
	return backup->base.map != NULL;
}

int backup_make(struct cli *cli, const char *path,
		const struct backup_set *before, enum backup_form form,
		struct backup_outcome *outcome)
{
	struct backup backup = {.out = NULL};
	struct stamped_view view;
	char when[BACKUP_WHEN_BYTES];
	struct raftfs *fs = open_view(cli, VIEW_NEEDS_ALL_DATA, &view);
	bool ok = fs != NULL && choose_base(&backup, before, form, &view);

	*outcome = (struct backup_outcome){.bytes = 0};
	if (!ok) {
		raftfs_close(fs);
		return CLI_FAILED;
	}
	transfer_begin(&backup.transfer, cli, "backup");
	backup.transfer.report.found_files = view.shown.inodes;
	ok = backup_settings_read(fs, &backup.head.settings) &&
	     backup_clients_read(cli, fs, &backup.head.settings) &&
	     write_backup(&backup, fs, path);
	backup.transfer.quiet = !ok;
	transfer_summary(&backup.transfer);
	if (ok) {
		backup_settings_say_omitted(&backup.head.settings, "backup");
		inquiry_warn_of_unsent(cli->fs, "backup", view.unsent);
	}
	if (ok)
		fprintf(stderr, "backup: %s%s\n",
			backup_when(&backup.head, when),
			backup.head.unsaved_count > 0
				? ": NOT COMPLETE, see above; "
				  "all other files are saved"
				: "");
	else
		fprintf(stderr, "raftfs: backup: not done%s\n",
			strcmp(path, "-") == 0 ? "; the output cannot be used"
					       : "; no file was made");
	int status = backup.transfer.status;

	ok = ok && backup.head.unsaved_count == 0;
	if (backup.out != NULL)
		*outcome = (struct backup_outcome){
			backup_out_disk_bytes(backup.out),
			backup_out_lacks_room(backup.out),
			backup.head.data_bytes, backup.head.name_count};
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
