/* Examines and makes data_dir and chunk_dir. */
#include "client/cli/setup/newdisk.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/config/chunk_label.h"
#include "common/config/node_dir.h"
#include "common/os/cow.h"
#include "common/os/directory.h"
#include "common/units.h"

#define PATH_BYTES (CONFIG_PATH_MAX + 2)

const char *newdisk_data_dir(const struct newhost *host)
{
	return host->data_dir != NULL ? host->data_dir : host->config.data_dir;
}

const char *newdisk_chunk_dir(const struct newhost *host)
{
	return host->chunk_dir != NULL ? host->chunk_dir
				       : host->config.chunk_dir;
}

/* data_dir, or its nearest parent that is not missing. */
static const char *nearest(const struct newhost *host, char path[PATH_BYTES])
{
	char *dir = path;

	snprintf(path, PATH_BYTES, "%s/", newdisk_data_dir(host));
	while (access(dir, F_OK) != 0 && errno == ENOENT && dir[1] != '\0')
		dir = dirname(dir);
	return dir;
}

/* False, with errno: ".." follows a missing directory. Such a path looks new,
 * but may lead to existing files once that directory is made. */
static bool can_follow_dots(const char *dir)
{
	char part[PATH_BYTES];

	for (const char *at = dir; (at = strstr(at, "/..")) != NULL; at++) {
		snprintf(part, sizeof(part), "%.*s/", (int)(at - dir), dir);
		if ((at[3] == '/' || at[3] == '\0') && access(part, F_OK) != 0)
			return false;
	}
	return true;
}

bool newdisk_has_own_label(const struct newhost *host, const char *chunk_dir)
{
	struct chunk_label label;

	return host->is_configured && !host->config.is_client &&
	       chunk_dir[0] != '\0' &&
	       !chunk_label_load(chunk_dir, CHUNK_LABEL_FILE, &label) &&
	       chunk_label_names(&label, &host->config);
}

/* data_dir need not exist yet. */
static bool holds_data_dir(const struct newhost *host, const char *dir)
{
	char path[PATH_BYTES], real[PATH_MAX], data[PATH_MAX];

	return realpath(dir, real) != NULL &&
	       realpath(nearest(host, path), data) != NULL &&
	       strcmp(real, data) == 0;
}

static bool is_mount_point(const char *dir)
{
	char parent[PATH_BYTES];
	struct stat own, above;

	snprintf(parent, sizeof(parent), "%s/..", dir);
	return stat(dir, &own) == 0 && stat(parent, &above) == 0 &&
	       own.st_dev != above.st_dev;
}

static int refuse_locked(const struct newhost *host, const char *dir)
{
	return newhost_fail(host, "%s " NODE_DIR_LOCKED "; " NODE_DIR_UNLOCK,
			    dir);
}

static int check_chunk_dir(const struct newhost *host)
{
	const char *dir = newdisk_chunk_dir(host);
	char example[NAME_MAX + 1], path[PATH_BYTES];
	struct chunk_label label;

	if (dir[0] == '\0' || newdisk_has_own_label(host, dir))
		return CLI_OK;
	if (node_dir_is_locked(dir))
		return refuse_locked(host, dir);
	snprintf(path, sizeof(path), "%s/", dir);
	if (access(path, W_OK) != 0)
		return newhost_fail(host,
				    "cannot keep chunks in %s: %s; mount the "
				    "disk and make that directory, or choose "
				    "another --chunk-dir",
				    dir, strerror(errno));
	const enum rfs_err err =
		chunk_label_load(dir, CHUNK_LABEL_FILE, &label);

	if (err == RFS_ERR_IO)
		return newhost_fail(host,
				    "cannot read the label in %s: %s; repair "
				    "that disk, or stop raftfs here and name a "
				    "new one with --chunk-dir",
				    dir, strerror(errno));
	if (holds_data_dir(host, dir))
		return newhost_fail(host,
				    "%s would also hold data_dir; choose a "
				    "--chunk-dir on another disk",
				    dir);
	if (err == RFS_ERR_OK &&
	    (host->may_keep_chunks || host->clears_chunk_dir))
		return CLI_OK;
	if (err == RFS_ERR_OK)
		return newhost_fail(host,
				    "%s holds the chunks of another node: %s "
				    "of the cluster %s; "
				    "\"raftfs join --replace\" keeps them for "
				    "that cluster; otherwise set them aside "
				    "with --replace --force, or "
				    "choose another --chunk-dir",
				    dir, label.name, label.cluster);
	if (chunk_label_dir_has(dir, CHUNK_LABEL_FILE) ||
	    chunk_label_dir_has(dir, CHUNK_LABEL_CHUNKS))
		return newhost_fail(host,
				    "%s may hold the chunks of another node; "
				    "move \"label\" and \"chunks\" away, or "
				    "choose another --chunk-dir",
				    dir);
	if (node_dir_has_foreign(dir, example))
		return newhost_fail(host,
				    "%s has other files, such as %s; make a "
				    "directory there for --chunk-dir",
				    dir, example);
	/* An empty directory may be the place of a disk that is not mounted. */
	if (host->chunk_dir == NULL && !is_mount_point(dir) &&
	    !chunk_label_dir_has(dir, CHUNK_LABEL_ACCEPT))
		return newhost_fail(host,
				    "chunk_dir %s has no label; mount its "
				    "disk, or stop raftfs here and name a new "
				    "one with --chunk-dir",
				    dir);
	return CLI_OK;
}

int newdisk_check(const struct newhost *host)
{
	const struct config *config = &host->config;
	const char *dir = newdisk_data_dir(host);
	const bool was_node = host->is_configured;
	char path[PATH_BYTES], example[NAME_MAX + 1];

	if (node_dir_is_locked(dir))
		return refuse_locked(host, dir);
	if (!can_follow_dots(dir) || access(nearest(host, path), W_OK) != 0)
		return newhost_fail(host,
				    "cannot keep data in %s: %s; choose "
				    "another --data-dir",
				    dir, strerror(errno));
	if ((!was_node || strcmp(dir, config->data_dir) != 0) &&
	    node_dir_is_shared(config, dir, example))
		return newhost_fail(host,
				    "%s has other files, such as %s; a node "
				    "needs a directory of its own: --data-dir "
				    "%s%sraftfs",
				    dir, example, dir,
				    dir[strlen(dir) - 1] == '/' ? "" : "/");
	if (!was_node && node_dir_is_shared(config, config->run_dir, example))
		return newhost_fail(host,
				    "%s has other files, such as %s; put the "
				    "configuration into a directory of its own",
				    config->run_dir, example);
	return check_chunk_dir(host);
}

static uint64_t free_bytes_of(const char *dir)
{
	struct statvfs fs;

	if (statvfs(dir, &fs) != 0 || fs.f_blocks == 0)
		return UINT64_MAX;
	if (fs.f_files > 0 && fs.f_favail == 0)
		return 0;
	return (uint64_t)fs.f_bavail * fs.f_frsize;
}

uint64_t newdisk_free_bytes(const struct newhost *host)
{
	char path[PATH_BYTES];

	return free_bytes_of(nearest(host, path));
}

static uint64_t used_in_data_dir(const struct newhost *host, const char *name,
				 uint64_t limit_bytes)
{
	char path[CONFIG_PATH_MAX + 32];

	snprintf(path, sizeof(path), "%s/%s", host->config.data_dir, name);
	return newdisk_used_bytes(path, limit_bytes);
}

bool newdisk_is_blank(const struct newhost *host)
{
	return host->is_configured && !host->has_changed_data_dir &&
	       newhost_is_empty(host) &&
	       used_in_data_dir(host, "storaged/" CHUNK_LABEL_CHUNKS, 0) == 0;
}

uint64_t newdisk_room_bytes(const struct newhost *host)
{
	const uint64_t free_bytes = newdisk_free_bytes(host);

	if (free_bytes == UINT64_MAX ||
	    strcmp(newdisk_data_dir(host), host->config.data_dir) != 0 ||
	    !newdisk_is_blank(host))
		return free_bytes;
	return free_bytes + used_in_data_dir(host, "raftd", UINT64_MAX) +
	       used_in_data_dir(host, "storaged", UINT64_MAX);
}

uint64_t newdisk_chunk_free_bytes(const struct newhost *host)
{
	const char *dir = newdisk_chunk_dir(host);
	struct stat chunks, data;
	char path[PATH_BYTES];

	if (stat(dir, &chunks) != 0 || stat(nearest(host, path), &data) != 0 ||
	    chunks.st_dev == data.st_dev)
		return 0;
	const uint64_t bytes = free_bytes_of(dir);

	return bytes > 0 ? bytes : 1;
}

static uint64_t reserve_bytes_of(const char *dir)
{
	struct cow_disk disk = {0, 0};
	struct statfs fs;

	if (statfs(dir, &fs) == 0)
		cow_measure(&disk, &fs);
	return disk.reserve_bytes;
}

uint64_t newdisk_reserve_bytes(const struct newhost *host)
{
	char path[PATH_BYTES];

	return reserve_bytes_of(nearest(host, path));
}

uint64_t newdisk_chunk_reserve_bytes(const struct newhost *host)
{
	return reserve_bytes_of(newdisk_chunk_dir(host));
}

/* The chunks of a bundle are hard links to one file. */
uint64_t newdisk_used_bytes(const char *dir, uint64_t limit_bytes)
{
	FTS *walk = fts_open((char *const[]){(char *)dir, NULL},
			     FTS_PHYSICAL | FTS_XDEV, NULL);
	uint64_t bytes = 0;

	if (walk == NULL)
		return 0;
	for (FTSENT *each; bytes <= limit_bytes && (each = fts_read(walk));)
		if (each->fts_info == FTS_F && each->fts_statp->st_nlink > 0)
			bytes += (uint64_t)each->fts_statp->st_blocks * 512 /
				 each->fts_statp->st_nlink;
	fts_close(walk);
	return bytes;
}

void newdisk_warn_of_room(const struct newhost *host, const char *dir)
{
	const uint64_t free_bytes = free_bytes_of(dir);
	struct statvfs fs;
	char size[24];

	if (statvfs(dir, &fs) != 0 || fs.f_blocks - fs.f_bfree <= fs.f_bavail ||
	    newdisk_used_bytes(dir, free_bytes) <= free_bytes)
		return;
	newhost_fail(
		host,
		"only %s are free beside %s, which is larger; a restore of "
		"that size will not fit. That may be the only old data, so "
		"delete it only after \"raftfs backup verify\" has passed",
		units_format_size(free_bytes / KIB * KIB, size, sizeof(size)),
		dir);
}

/* The daemons' user may own the directory, so no link in it is followed. */
static int accept_chunk_dir(const char *dir)
{
	char path[PATH_BYTES + sizeof(CHUNK_LABEL_ACCEPT)];

	snprintf(path, sizeof(path), "%s/" CHUNK_LABEL_ACCEPT, dir);
	const int fd =
		open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd >= 0)
		close(fd);
	return fd >= 0 && directory_sync_of(path) == 0 ? CLI_OK
						       : cli_fail_errno(path);
}

int newdisk_make(const struct newhost *host)
{
	const char *dir = newdisk_data_dir(host);
	const struct passwd *user = getpwnam(host->config.supervisor.user);
	char example[NAME_MAX + 1];

	if (node_dir_make(dir) != RFS_ERR_OK)
		return CLI_FAILED;
	/* Otherwise systemd gives the user all in it, also lost+found. The
	 * supervisor reports a failure. */
	if (user != NULL && !node_dir_is_shared(&host->config, dir, example))
		(void)!chown(dir, user->pw_uid, user->pw_gid);
	dir = newdisk_chunk_dir(host);
	return dir[0] != '\0' ? accept_chunk_dir(dir) : CLI_OK;
}
