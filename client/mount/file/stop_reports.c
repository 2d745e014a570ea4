/* Finds the paths of stopped files, and sends them to the node. */
#include "client/mount/file/stop_reports.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/asker.h"
#include "client/lib/core/lockcall.h"
#include "client/lib/mount_mark.h"
#include "client/lib/session.h"
#include "client/mount/base/subdir.h"
#include "client/mount/file/unsent.h"
#include "client/mount/file/unsent_names.h"
#include "common/os/mounts.h"
#include "common/units.h"

#define PERIOD_NS  NS_PER_SEC
#define REQUEST_NS (2 * NS_PER_SEC)

/* --- paths --- */

/* Returns the directory of that name; 0: it is not known. */
static uint64_t find_name(const struct stop_reports *reports, struct raftfs *fs,
			  uint64_t ino, char name[NAME_MAX + 1])
{
	struct inodes *inodes = reports->files->inodes;
	struct inodes_entry *entry = inodes_lock(inodes, ino);

	snprintf(name, NAME_MAX + 1, "(inode %" PRIu64 ")", ino);
	if (entry == NULL)
		return 0;
	const uint64_t parent = entry->parent;
	const bool is_known = entry->is_dir && entry->dir.name != NULL;

	if (is_known)
		snprintf(name, NAME_MAX + 1, "%s", entry->dir.name);
	inodes_unlock(inodes, entry);
	if (!is_known && parent != 0)
		unsent_names_search(fs, parent, ino, name);
	return parent;
}

static bool prepend(char path[REQUEST_STOPS_TEXT_BYTES], const char *text)
{
	const size_t bytes = strlen(text), used = strlen(path) + 1;

	if (used + bytes > REQUEST_STOPS_TEXT_BYTES)
		return false;
	memmove(path + bytes, path, used);
	memmove(path, text, bytes);
	return true;
}

/* A path that is too long lacks its beginning. */
static void find_path(const struct stop_reports *reports, struct raftfs *fs,
		      struct stop_reports_file *file)
{
	char name[NAME_MAX + 2] = "/";
	uint64_t ino = file->ino;

	while (ino != 0 && ino != subdir_root()) {
		ino = find_name(reports, fs, ino, name + 1);
		if (!prepend(file->path, name))
			return;
	}
	(void)prepend(file->path, mountstate->head.mountpoint);
}

/* NOENT: the file is gone. TIMEDOUT. */
static enum rfs_err name_file(const struct stop_reports *reports,
			      struct raftfs *fs, uint64_t ino,
			      struct stop_reports_file *file)
{
	struct call call;

	*file = (struct stop_reports_file){.ino = ino};
	for (size_t i = 0; i < REQUEST_STOPS_PATHS_MAX; i++)
		if (reports->named[i].ino == ino)
			*file = reports->named[i];
	if (file->path[0] != '\0' && inodes_has(reports->files->inodes, ino))
		return RFS_ERR_OK;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_GETATTR);
	call.is_for_status = true;
	call.request.ino = ino;
	const enum rfs_err err = session_run(fs, &call);
	struct raftfs owner = *fs;

	/* A node may squash root, which then cannot list the directory. */
	if (err == RFS_ERR_OK && call.reply->attr != NULL)
		owner.asker = (struct asker){.is_other = true,
					     .uid = call.reply->attr->uid,
					     .gid = call.reply->attr->gid};
	call_fini(&call);
	if (err == RFS_ERR_NOENT && !files_is_open(reports->files, ino))
		return err;
	if (lockcall_is_outage(err))
		return RFS_ERR_TIMEDOUT;
	if (file->path[0] == '\0')
		find_path(reports, &owner, file);
	return RFS_ERR_OK;
}

/* --- a mount that has stopped --- */

/* False: it is unmounted, and lives on only for open files or in other mount
 * namespaces. A bind mount counts as well as the first mount point. */
static bool find_mount_point(char path[REQUEST_STOPS_TEXT_BYTES])
{
	struct mounts_entry entry;
	struct mounts mounts;
	bool is_found = false;

	snprintf(path, REQUEST_STOPS_TEXT_BYTES, "%.*s",
		 (int)REQUEST_STOPS_TEXT_BYTES - 1,
		 mountstate->head.mountpoint);
	if (!mounts_open(&mounts, MOUNTS_OWN))
		return true;
	while (!is_found && mounts_next(&mounts, &entry))
		is_found = entry.device == mountstate->head.device;
	if (is_found)
		snprintf(path, REQUEST_STOPS_TEXT_BYTES, "%s", entry.path);
	mounts_close(&mounts);
	return is_found;
}

static bool is_in_mount_unit(void)
{
	FILE *groups = fopen("/proc/self/cgroup", "re");
	char line[PATH_MAX];
	bool is_in = false;

	if (groups == NULL)
		return false;
	while (!is_in && fgets(line, sizeof(line), groups) != NULL)
		is_in = strstr(line, ".mount\n") != NULL;
	fclose(groups);
	return is_in;
}

enum request_repair stop_reports_repair(void)
{
	if (mountstate->head.ownership.note_id != 0)
		return REQUEST_REPAIR_VOLUME;
	if (!mountstate->head.ownership.is_cluster_lost)
		return REQUEST_REPAIR_REMOUNT;
	return is_in_mount_unit() ? REQUEST_REPAIR_UNIT
				  : REQUEST_REPAIR_BY_HAND;
}

/* --- reports --- */

/* `fault` is NULL unless the mount has stopped. */
static enum rfs_err send_report(struct raftfs *fs,
				const struct stop_reports_file *files,
				size_t file_count, const char *fault)
{
	char texts[(1 + REQUEST_STOPS_PATHS_MAX) * REQUEST_STOPS_TEXT_BYTES] =
		"";
	struct call call;

	(void)gethostname(texts, REQUEST_STOPS_TEXT_BYTES - 1);
	char *end = texts + strlen(texts) + 1;

	for (size_t i = 0; i < REQUEST_STOPS_PATHS_MAX && i < file_count; i++)
		end = stpcpy(end, files[i].path) + 1;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_REPORT_STOPS);
	call.first = call.is_for_status = true;
	call.request.count = (uint32_t)file_count;
	call.request.data =
		(ProtobufCBinaryData){(size_t)(end - texts), (uint8_t *)texts};
	if (fault != NULL) {
		call.request.flags = stop_reports_repair();
		call.request.name =
			(ProtobufCBinaryData){strlen(fault), (uint8_t *)fault};
	}
	const enum rfs_err err = session_run(fs, &call);

	call_fini(&call);
	return err;
}

/* The reason travels as a name. The directory matters more than the end of the
 * fault, but a part of a path would mislead. */
static void describe_stop(const char *fault, char reason[NAME_MAX + 1])
{
	char unsent[UNSENT_TEXT_BYTES];

	unsent_describe(unsent);
	if (strlen(unsent) > NAME_MAX)
		snprintf(unsent, sizeof(unsent),
			 REQUEST_STOPS_UNSENT
			 "are %s; the mount's log says where",
			 unsent_has_failed() ? "NOT all saved" : "saved");
	const size_t bytes = MIN(strlen(fault), NAME_MAX - strlen(unsent));

	(void)stpcpy(mempcpy(reason, fault, bytes), unsent);
}

/* files[0] is free for the mount point. A released volume is no fault. */
static int64_t report_stopped_mount(struct raftfs *fs,
				    struct stop_reports_file *files,
				    size_t file_count)
{
	const char *fault = owner_fault(&fs->shared->owner);
	char reason[NAME_MAX + 1];

	if (fault != NULL)
		describe_stop(fault, reason);
	const bool is_shown = fault != NULL && find_mount_point(files[0].path);
	const enum rfs_err err =
		send_report(fs, files, is_shown ? 1 + file_count : 0,
			    fault != NULL ? reason : NULL);

	return is_shown || lockcall_is_outage(err) ? PERIOD_NS : -1;
}

static int64_t report(void *ctx)
{
	struct stop_reports *reports = ctx;
	const struct raftfs passing = session_past_guards(reports->fs);
	struct raftfs brief = session_within(&passing, REQUEST_NS);
	struct stop_reports_file all[1 + REQUEST_STOPS_PATHS_MAX] = {{0}};
	struct stop_reports_file *named = all + 1;
	uint64_t *inos;
	const size_t count = stops_list(&reports->files->stops, &inos);
	size_t named_count = 0, gone_count = 0;
	enum rfs_err err = RFS_ERR_OK;

	for (size_t i = 0; i < count && named_count < REQUEST_STOPS_PATHS_MAX &&
			   err != RFS_ERR_TIMEDOUT;
	     i++) {
		err = reports->thread.stopping
			      ? RFS_ERR_TIMEDOUT
			      : name_file(reports, &brief, inos[i],
					  &named[named_count]);
		named_count += err == RFS_ERR_OK;
		gone_count += err == RFS_ERR_NOENT;
		if (err == RFS_ERR_NOENT)
			stops_emptied(&reports->files->stops, inos[i]);
	}
	free(inos);
	if (err == RFS_ERR_TIMEDOUT)
		return PERIOD_NS;
	memcpy(reports->named, named, sizeof(reports->named));
	if (owner_is_stopped(&brief.shared->owner))
		return report_stopped_mount(&brief, all, count - gone_count);
	err = send_report(&brief, named, count - gone_count, NULL);
	return count > 0 || lockcall_is_outage(err) ? PERIOD_NS : -1;
}

void stop_reports_init(struct stop_reports *reports, struct raftfs *fs,
		       struct files *files)
{
	*reports = (struct stop_reports){.fs = fs, .files = files};
	worker_thread_init(&reports->thread, report, reports);
}

void stop_reports_tell_stop(struct stop_reports *reports)
{
	if (session_is_remote(reports->fs))
		mount_mark_set_stopped(mountstate->head.source,
				       mountstate->head.device,
				       stop_reports_repair());
	(void)worker_thread_wake(&reports->thread);
}
