/* The names that raftfs makes, as extended patterns of fnmatch(3). */
#include "common/config/node_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "common/config/chunk_label.h"
#include "common/os/process.h"

#define DRAFT  "?(.tmp|.new)"
#define DAEMON "@(supervisor|timesyncd|raftd|storaged)"
#define HEX_4  "[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"

#define DATA_NAMES                                                             \
	"@(timesyncd|raftd|storaged|" DAEMON ".lock|faults.history|"           \
	"members-" HEX_4 HEX_4 HEX_4 HEX_4 "|" CONFIG_MEMBERS_FILE             \
	"|" CONFIG_FIRST_START ")" DRAFT
#define RUN_NAMES                                                              \
	"@(" DAEMON ".ctl|@(files|objects|notify).sock|supervisor.pid|"        \
	"clock.page|vmclock|probes|grpc.pem)" DRAFT
#define CHUNK_NAMES                                                            \
	"@(" CHUNK_LABEL_FILE "|" CHUNK_LABEL_CHUNKS "|" CHUNK_LABEL_ACCEPT ")"
#define OLD_NAMES	  "old-+([0-9])T+([0-9])Z"
#define FILE_SYSTEM_NAMES "@(.|..|lost+found|.zfs|.snapshot)"

static bool matches(const char *pattern, const char *name)
{
	return fnmatch(pattern, name, FNM_EXTMATCH) == 0;
}

static bool holds_only(int dir_fd, const char *name, const char *pattern)
{
	struct dirent **entries = NULL;
	const int count = scandirat(dir_fd, name, &entries, NULL, NULL);
	bool all = count >= 0;

	for (int i = 0; i < count; i++) {
		all &= matches(FILE_SYSTEM_NAMES, entries[i]->d_name) ||
		       matches(pattern, entries[i]->d_name);
		free(entries[i]);
	}
	free(entries);
	return all;
}

bool node_dir_is_data(int dir_fd, const char *name)
{
	/* Others may well have folders with these two names. */
	if (strcmp(name, "grpc") == 0)
		return holds_only(dir_fd, name, "@(own|copy).pem" DRAFT);
	if (strcmp(name, "recovering") == 0)
		return holds_only(dir_fd, name,
				  "@(raftd|storaged|manifest)" DRAFT);
	return matches(DATA_NAMES, name);
}

/* Is dir/name the file `path`, or that name with an ending such as ".old"? */
static bool is_version_of(const char *path, const char *dir, const char *name)
{
	char entry[PATH_MAX];
	size_t bytes = strlen(dir);

	while (bytes > 0 && dir[bytes - 1] == '/')
		bytes--;
	snprintf(entry, sizeof(entry), "%.*s/%s", (int)bytes, dir, name);
	bytes = strlen(path);
	return strncmp(entry, path, bytes) == 0 &&
	       (entry[bytes] == '\0' || entry[bytes] == '.');
}

static bool is_configured(const struct config *config, const char *dir,
			  const char *name)
{
	const char *const paths[] = {
		config->path,
		config->key_file,
		config->data_dir,
		config->run_dir,
		config->chunk_dir[0] ? config->chunk_dir : config->data_dir,
		config->objects.credentials,
		config->objects.encryption_key,
	};
	const char *slash = strrchr(config->path, '/');

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		if (is_version_of(paths[i], dir, name))
			return true;
	/* Without an init system, the log is beside the configuration. */
	return strcmp(name, "log") == 0 && slash != NULL &&
	       is_version_of(config->path, dir, slash + 1);
}

static bool is_default(const char *dir)
{
	char real[PATH_MAX];

	return realpath(dir, real) != NULL &&
	       (!strcmp(real, NODE_DIR_DATA) || !strcmp(real, NODE_DIR_RUN));
}

bool node_dir_is_shared(const struct config *config, const char *dir,
			char example[NAME_MAX + 1])
{
	DIR *list = is_default(dir) ? NULL : opendir(dir);
	const struct dirent *entry;
	bool is_shared = false;

	if (list == NULL)
		return false;
	while (!is_shared && (entry = readdir(list)) != NULL) {
		const char *name = entry->d_name;

		is_shared = !matches(FILE_SYSTEM_NAMES, name) &&
			    !matches(RUN_NAMES, name) &&
			    !matches(OLD_NAMES, name) &&
			    !node_dir_is_data(dirfd(list), name) &&
			    !is_configured(config, dir, name);
		if (is_shared)
			snprintf(example, NAME_MAX + 1, "%s", name);
	}
	closedir(list);
	return is_shared;
}

bool node_dir_has_foreign(const char *chunk_dir, char example[NAME_MAX + 1])
{
	DIR *list = opendir(chunk_dir);
	const struct dirent *entry = NULL;

	while (list != NULL && (entry = readdir(list)) != NULL &&
	       matches("@(" FILE_SYSTEM_NAMES "|" OLD_NAMES "|" CHUNK_NAMES ")",
		       entry->d_name))
		continue;
	if (entry != NULL)
		snprintf(example, NAME_MAX + 1, "%s", entry->d_name);
	if (list != NULL)
		closedir(list);
	return entry != NULL;
}

enum rfs_err node_dir_make(const char *dir)
{
	char parent[PATH_MAX];

	for (int i = 1; dir[i] != '\0'; i++) {
		if (dir[i] != '/' || dir[i + 1] == '\0')
			continue;
		snprintf(parent, sizeof(parent), "%.*s", i, dir);
		if (access(parent, F_OK) == 0)
			continue;
		const enum rfs_err err = process_make_dir(parent);

		if (err != RFS_ERR_OK)
			return err;
		(void)chmod(parent, 0755);
	}
	return process_make_dir(dir);
}

/* Without the key, Linux refuses to make any file, even one without a name. */
bool node_dir_is_locked(const char *dir)
{
	char copy[PATH_MAX], *path = copy;

	snprintf(copy, sizeof(copy), "%s", dir);
	while (access(path, F_OK) != 0 && errno == ENOENT && strlen(path) > 1)
		path = dirname(path);
	const int fd = open(path, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

	if (fd >= 0)
		close(fd);
	return fd < 0 && errno == ENOKEY;
}

static bool lacks(const struct config *config, const char *name)
{
	char path[CONFIG_PATH_MAX + 32];

	snprintf(path, sizeof(path), "%s/%s", config->data_dir, name);
	return access(path, F_OK) != 0 && errno == ENOENT;
}

bool node_dir_lacks_log(const struct config *config)
{
	return config->founded && lacks(config, "raftd/hardstate") &&
	       lacks(config, CONFIG_FIRST_START) &&
	       !node_dir_is_locked(config->data_dir);
}

/* The layout of raftd/hardstate is in raftfs-wal(5). A lineage is synced to
 * both copies before it is used, so any sound one will do. */
uint64_t node_dir_lineage(const char *data_dir)
{
	enum { LINEAGE_AT = 64, SUM_AT = 76, SECOND_COPY_AT = 4096 };
	char path[CONFIG_PATH_MAX + 32];
	uint8_t record[SUM_AT + 4];
	uint64_t lineage = 0;

	snprintf(path, sizeof(path), "%s/raftd/hardstate", data_dir);
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return 0;
	for (off_t at = 0; at <= SECOND_COPY_AT; at += SECOND_COPY_AT) {
		struct reader r;

		if (pread(fd, record, sizeof(record), at) !=
		    (ssize_t)sizeof(record))
			continue;
		reader_init(&r, record + LINEAGE_AT,
			    sizeof(record) - LINEAGE_AT);
		const uint64_t found = reader_u64le(&r);

		(void)reader_u32le(&r); /* the phase */
		if (reader_u32le(&r) == crc32c(0, record, SUM_AT))
			lineage = found;
	}
	close(fd);
	return lineage;
}
