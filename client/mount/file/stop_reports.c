/* Finds the paths of stopped files, and sends them to the node. */
#include "client/mount/file/stop_reports.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/asker.h"
#include "client/lib/core/lockcall.h"
#include "client/lib/session.h"
#include "client/mount/base/subdir.h"
#include "common/units.h"

#define PERIOD_NS    NS_PER_SEC
#define REQUEST_NS   (2 * NS_PER_SEC)
#define PAGES_MAX    256u /* of a directory that is searched for a name */
#define PAGE_ENTRIES 1024u

/* --- paths --- */

/* Leaves `name` as it is if the inode is not found. */
static void search_name(struct raftfs *fs, uint64_t dir, uint64_t ino,
			char name[NAME_MAX + 1])
{
	uint64_t cookie = 0;
	bool is_done = false;
	struct call call;

	for (unsigned int n = 0; n < PAGES_MAX && !is_done; n++) {
		call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_READDIR);
		call.is_for_status = true;
		call.request.ino = dir;
		call.request.cookie = cookie;
		call.request.count = PAGE_ENTRIES;
		const bool is_read = session_run(fs, &call) == RFS_ERR_OK;

		is_done = !is_read || call.reply->end;
		for (size_t i = 0; is_read && i < call.reply->n_entries; i++) {
			const DistributedFs__DirEntry *entry =
				call.reply->entries[i];

			cookie = entry->cookie;
			if (entry->ino != ino)
				continue;
			snprintf(name, NAME_MAX + 1, "%s", entry->name);
			is_done = true;
		}
		call_fini(&call);
	}
}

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
		search_name(fs, parent, ino, name);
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
	struct raftfs_attr attr;

	*file = (struct stop_reports_file){.ino = ino};
	for (size_t i = 0; i < REQUEST_STOPS_PATHS_MAX; i++)
		if (reports->named[i].ino == ino)
			*file = reports->named[i];
	if (file->path[0] != '\0' && inodes_has(reports->files->inodes, ino))
		return RFS_ERR_OK;
	const enum rfs_err err = raftfs_getattr(fs, ino, &attr);

	if (err == RFS_ERR_NOENT && !files_is_open(reports->files, ino))
		return err;
	if (lockcall_is_outage(err))
		return RFS_ERR_TIMEDOUT;
	if (file->path[0] != '\0')
		return RFS_ERR_OK;
	struct raftfs owner = *fs;

	/* A node may squash root, which then cannot list the directory. */
	if (err == RFS_ERR_OK)
		owner.asker = (struct asker){
			.is_other = true, .uid = attr.uid, .gid = attr.gid};
	find_path(reports, &owner, file);
	return RFS_ERR_OK;
}

/* --- reports --- */

static enum rfs_err send_report(const struct stop_reports *reports,
				struct raftfs *fs, size_t file_count)
{
	char texts[(1 + REQUEST_STOPS_PATHS_MAX) * REQUEST_STOPS_TEXT_BYTES] =
		"";
	struct call call;

	(void)gethostname(texts, REQUEST_STOPS_TEXT_BYTES - 1);
	char *end = texts + strlen(texts) + 1;

	for (size_t i = 0; i < REQUEST_STOPS_PATHS_MAX && i < file_count; i++)
		end = stpcpy(end, reports->named[i].path) + 1;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_REPORT_STOPS);
	call.first = true;
	call.request.count = (uint32_t)file_count;
	call.request.data =
		(ProtobufCBinaryData){(size_t)(end - texts), (uint8_t *)texts};
	const enum rfs_err err = session_run(fs, &call);

	call_fini(&call);
	return err;
}

static int64_t report(void *ctx)
{
	struct stop_reports *reports = ctx;
	struct raftfs brief = session_within(reports->fs, REQUEST_NS);
	struct stop_reports_file named[REQUEST_STOPS_PATHS_MAX] = {{.ino = 0}};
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
	memcpy(reports->named, named, sizeof(named));
	err = send_report(reports, &brief, count - gone_count);
	return count > 0 || lockcall_is_outage(err) ? PERIOD_NS : -1;
}

void stop_reports_init(struct stop_reports *reports, struct raftfs *fs,
		       struct files *files)
{
	*reports = (struct stop_reports){.fs = fs, .files = files};
	worker_thread_init(&reports->thread, report, reports);
}
