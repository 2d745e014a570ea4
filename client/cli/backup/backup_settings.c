/* Saves quotas, the retention period and snapshots in a backup, and restores
 * them. */
#include "client/cli/backup/backup_settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/backup/backup_clients.h"
#include "client/cli/files/schedule.h"
#include "client/lib/snapshot.h"
#include "common/os/clock.h"
#include "common/units.h"

/* Returns false if the cluster has no window, or the one that init sets. */
static bool is_chosen(const struct snapshot_window *window)
{
	const struct raftfs_history *history = &window->history;

	return history->window_ns != 0 &&
	       (!window->is_default || window->limit_bytes != 0 ||
		history->window_ns != SNAPSHOT_DEFAULT_WINDOW_NS ||
		history->step_ns != SNAPSHOT_DEFAULT_STEP_NS);
}

/* --- backup --- */

static bool is_read(const char *what, enum rfs_err err)
{
	if (err == RFS_ERR_OK)
		return true;
	cli_fail(what, err);
	return false;
}

static int by_ino(const void *a, const void *b)
{
	uint64_t left = ((const struct raftfs_quota *)a)->ino;
	uint64_t right = ((const struct raftfs_quota *)b)->ino;

	return left < right ? -1 : left > right;
}

/* Protocol Buffers decode concatenated messages as their union. */
static bool read_plan(struct raftfs *fs, const char *name,
		      struct manifest_settings *settings)
{
	size_t bytes;
	const enum rfs_err err =
		raftfs_getxattr(fs, RAFTFS_ROOT_INO, name,
				settings->plans + settings->plans_bytes,
				SCHEDULES_PART_BYTES, &bytes);

	if (err == RFS_ERR_OK)
		settings->plans_bytes += bytes;
	return err == RFS_ERR_OK || err == RFS_ERR_NODATA;
}

bool backup_settings_read(struct raftfs *fs, struct manifest_settings *settings)
{
	struct snapshot_window window = {.is_default = false};

	*settings = (struct manifest_settings){.are_known = true};
	if (!is_read("quotas", raftfs_quotas(fs, 0, &settings->quotas,
					     &settings->quota_count)) ||
	    !is_read("snapshots", snapshot_window_get(fs, &window)))
		return false;
	if (settings->quota_count > 0)
		qsort(settings->quotas, settings->quota_count,
		      sizeof(*settings->quotas), by_ino);
	/* The two kinds stay apart, because an administrator's window does not
	 * give way and has more readers. */
	if (!window.is_default) {
		settings->window_ns = window.history.window_ns;
		settings->step_ns = window.history.step_ns;
	} else if (is_chosen(&window)) {
		settings->default_window = (struct manifest_default_window){
			window.history.window_ns, window.history.step_ns,
			window.limit_bytes};
	}
	settings->snapshot_count = window.history.snapshots;
	settings->knows_plans =
		read_plan(fs, SCHEDULES_BACKUP_PLAN, settings) &&
		read_plan(fs, SCHEDULES_SNAPSHOT_PLAN, settings);
	return true;
}

void backup_settings_say_omitted(const struct manifest_settings *settings,
				 const char *verb)
{
	if (!settings->are_known)
		fprintf(stderr,
			"%s: not in this backup of an earlier release: quotas, "
			"snapshots and the window, if there were any\n",
			verb);
	if (settings->are_known && !settings->knows_plans)
		fprintf(stderr,
			"%s: not in this backup: the schedules of backups "
			"and snapshots, if there were any\n",
			verb);
	if (settings->snapshot_count > 0)
		fprintf(stderr, "%s: not in the backup: %" PRIu64 " %s\n", verb,
			settings->snapshot_count,
			settings->snapshot_count > 1 ? "snapshots"
						     : "snapshot");
	if (settings->window_ns > 0)
		fprintf(stderr,
			"%s: not in the backup: the earlier times of the "
			"window\n",
			verb);
}

/* --- restore --- */

struct setting {
	struct transfer *transfer;
	bool is_whole_cluster;
	enum rfs_err err;
};

static void note(struct setting *setting, const char *what, enum rfs_err err)
{
	if (err == RFS_ERR_OK)
		return;
	setting->err = err;
	transfer_fail(setting->transfer, what, err);
}

/* True also on an error, which the attempt to set a quota will report. */
static void set_dir_quota(struct setting *setting,
			  const struct manifest_settings *settings,
			  const struct restore_node *dir)
{
	const struct raftfs_quota key = {.ino = dir->entry->attr.ino};
	const struct raftfs_quota *found =
		bsearch(&key, settings->quotas, settings->quota_count,
			sizeof(key), by_ino);
	char what[512];

	if (found == NULL || dir->ino == 0)
		return;
	struct raftfs_quota quota = *found;

	quota.ino = dir->ino;
	snprintf(what, sizeof(what), "quota of %s", dir->entry->path);
	note(setting, what,
	     raftfs_set_quota(setting->transfer->cli->fs, &quota));
}

static void set_user_quota(struct setting *setting,
			   const struct raftfs_quota *quota)
{
	char what[128];

	snprintf(what, sizeof(what),
		 "quota set user=%" PRIu32 " bytes=%" PRIu64 " files=%" PRIu64,
		 quota->uid, quota->bytes_max, quota->files_max);
	if (setting->is_whole_cluster)
		note(setting, what,
		     raftfs_set_quota(setting->transfer->cli->fs, quota));
	else
		fprintf(stderr, "restore: left out by --into: %s\n", what);
}

static void set_window(struct setting *setting,
		       const struct manifest_settings *settings)
{
	const int64_t window_ns = settings->window_ns;
	char what[128];

	snprintf(what, sizeof(what),
		 "snapshot window --step %" PRId64 "ms %" PRId64 "ms",
		 settings->step_ns / NS_PER_MS, window_ns / NS_PER_MS);
	if (setting->is_whole_cluster)
		note(setting, what,
		     raftfs_set_window(setting->transfer->cli->fs, window_ns,
				       settings->step_ns));
	else
		fprintf(stderr, "restore: left out by --into: %s\n", what);
}

/* A window that was chosen for the new cluster suits its disks better. */
static void set_default_window(struct setting *setting,
			       const struct manifest_default_window *saved)
{
	struct raftfs *fs = setting->transfer->cli->fs;
	struct snapshot_window present;

	if (!setting->is_whole_cluster) {
		fputs("restore: left out by --into: the length and the limit "
		      "of the default window\n",
		      stderr);
		return;
	}
	enum rfs_err err = snapshot_window_get(fs, &present);

	if (err == RFS_ERR_OK && is_chosen(&present))
		fputs("restore: this cluster keeps its own window\n", stderr);
	else if (err == RFS_ERR_OK)
		err = snapshot_window_set_default(fs, saved->window_ns,
						  saved->step_ns,
						  saved->limit_bytes);
	note(setting, "the default window", err);
}

/* A client that is missing does not stop the restore of the files. */
static void set_clients(const struct setting *setting,
			const struct manifest_settings *settings)
{
	if (!setting->is_whole_cluster)
		fprintf(stderr, "restore: left out by --into: %zu client%s\n",
			settings->client_count,
			settings->client_count == 1 ? "" : "s");
	else if (!backup_clients_restore(setting->transfer->cli, settings))
		atomic_store(&setting->transfer->status, CLI_FAILED);
}

static void store_part(struct setting *setting, const char *name,
		       const DistributedFs__Schedules *part)
{
	note(setting, name, schedule_store(setting->transfer->cli, name, part));
}

/* A schedule that the new cluster already has is newer than the saved one. */
static bool takes_plan(struct setting *setting, const char *name,
		       const char *what)
{
	uint8_t value[SCHEDULES_PART_BYTES];
	size_t bytes;

	if (!setting->is_whole_cluster) {
		fprintf(stderr,
			"restore: left out by --into: the %s schedule\n", what);
		return false;
	}
	const enum rfs_err err =
		raftfs_getxattr(setting->transfer->cli->fs, RAFTFS_ROOT_INO,
				name, value, sizeof(value), &bytes);

	if (err == RFS_ERR_NODATA || (err == RFS_ERR_OK && bytes == 0))
		return true;
	if (err == RFS_ERR_OK)
		fprintf(stderr,
			"restore: this cluster keeps its own %s schedule\n",
			what);
	note(setting, name, err);
	return false;
}

static void set_snapshot_plan(struct setting *setting,
			      const DistributedFs__Schedules *saved)
{
	DistributedFs__Schedules plan = DISTRIBUTED_FS__SCHEDULES__INIT;
	DistributedFs__Schedules run = DISTRIBUTED_FS__SCHEDULES__INIT;

	plan.keep_hourly = saved->keep_hourly;
	plan.keep_daily = saved->keep_daily;
	plan.keep_weekly = saved->keep_weekly;
	plan.keep_monthly = saved->keep_monthly;
	plan.keep_yearly = saved->keep_yearly;
	run.snapshot_run_ns = clock_wall_ns();
	store_part(setting, SCHEDULES_SNAPSHOT_RUN, &run);
	store_part(setting, SCHEDULES_SNAPSHOT_PLAN, &plan);
}

static void set_backup_plan(struct setting *setting,
			    DistributedFs__Schedules *saved)
{
	DistributedFs__Schedules plan = DISTRIBUTED_FS__SCHEDULES__INIT;
	const DistributedFs__Schedules no_run = DISTRIBUTED_FS__SCHEDULES__INIT;

	plan.backup_node = saved->backup_node;
	plan.backup_dir = saved->backup_dir;
	plan.backup_every_ns = saved->backup_every_ns;
	plan.backup_keep = MIN(saved->backup_keep, SCHEDULE_KEEP_MAX);
	plan.backup_root_disk = saved->backup_root_disk;
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		*schedule_backup_count(&plan, kind) = MIN(
			*schedule_backup_count(saved, kind), SCHEDULE_KEEP_MAX);
	store_part(setting, SCHEDULES_BACKUP_RUN, &no_run);
	store_part(setting, SCHEDULES_BACKUP_PLAN, &plan);
}

/* The restore of one path has no plans, and makes the cluster no successor. */
static void set_plans(struct setting *setting, const struct manifest_head *head)
{
	const struct manifest_settings *settings = &head->settings;
	DistributedFs__Schedules restored = DISTRIBUTED_FS__SCHEDULES__INIT;
	DistributedFs__Schedules *saved = distributed_fs__schedules__unpack(
		NULL, settings->plans_bytes, settings->plans);

	if (saved == NULL || strlen(saved->backup_node) >= CONFIG_NAME_MAX ||
	    strlen(saved->backup_dir) >= SCHEDULES_DIR_MAX) {
		note(setting, "the saved schedules", RFS_ERR_INVALID);
		schedule_free(saved);
		return;
	}
	if (usage_summary_snapshot_period_ns(saved) > 0 &&
	    takes_plan(setting, SCHEDULES_SNAPSHOT_PLAN, "snapshot"))
		set_snapshot_plan(setting, saved);
	if (saved->backup_node[0] != '\0' &&
	    takes_plan(setting, SCHEDULES_BACKUP_PLAN, "backup")) {
		set_backup_plan(setting, saved);
		restored.backup_node = saved->backup_node;
		restored.backup_dir = saved->backup_dir;
	}
	restored.origin_cluster = (char *)head->cluster;
	restored.origin_ns = head->ts_ns;
	if (setting->is_whole_cluster && settings->plans_bytes > 0)
		schedule_note_succession(setting->transfer->cli, "restore",
					 &restored);
	schedule_free(saved);
}

enum rfs_err backup_settings_restore(const struct manifest_head *head,
				     const struct restore_tree *tree,
				     struct transfer *transfer)
{
	const struct manifest_settings *settings = &head->settings;
	struct setting setting = {
		.transfer = transfer,
		.is_whole_cluster = tree->nodes[0].ino == RAFTFS_ROOT_INO,
	};

	/* Inner quotas first: an outer one then has less to count. */
	for (size_t i = tree->dir_count; settings->quota_count > 0 && i-- > 0;)
		set_dir_quota(&setting, settings, tree->dirs[i]);
	for (size_t i = 0; i < settings->quota_count; i++)
		if (settings->quotas[i].ino == 0)
			set_user_quota(&setting, &settings->quotas[i]);
	if (settings->window_ns > 0)
		set_window(&setting, settings);
	if (settings->default_window.window_ns > 0)
		set_default_window(&setting, &settings->default_window);
	if (settings->client_count > 0)
		set_clients(&setting, settings);
	set_plans(&setting, head);
	return setting.err;
}
