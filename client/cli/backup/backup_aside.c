/* Names and finds the backups that a schedule has set aside. */
#include "client/cli/backup/backup_aside.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_index.h"
#include "client/cli/backup/backup_retention.h"
#include "common/check.h"

static void format_name(enum backup_aside_kind kind, time_t until_sec,
			char name[BACKUP_ASIDE_NAME_BYTES])
{
	char date[20] = "";
	struct tm tm;

	CHECK(gmtime_r(&until_sec, &tm) != NULL);
	strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", &tm);
	snprintf(name, BACKUP_ASIDE_NAME_BYTES, "%s-until-%s.tar",
		 kind == BACKUP_ASIDE_DRILL ? "drill" : "incomplete", date);
}

static struct backup_aside_file parse_name(const char *name)
{
	struct backup_aside_file file = {.kind = BACKUP_ASIDE_NONE};
	const char *dash = strchr(name, '-');
	struct tm tm = {0};

	if (dash == NULL ||
	    strptime(dash, "-until-%Y%m%dT%H%M%SZ", &tm) == NULL)
		return file;
	file.until_sec = timegm(&tm);
	for (file.kind = 0; file.kind < BACKUP_ASIDE_NONE; file.kind++) {
		format_name(file.kind, file.until_sec, file.name);
		if (strcmp(file.name, name) == 0)
			break;
	}
	return file;
}

enum backup_aside_kind backup_aside_kind_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return parse_name(slash != NULL ? slash + 1 : path).kind;
}

static int is_aside(const struct dirent *entry)
{
	return parse_name(entry->d_name).kind != BACKUP_ASIDE_NONE;
}

static struct backup_aside_file read_file(const char *dir, const char *name)
{
	struct backup_aside_file file = parse_name(name);
	struct manifest_head head;
	char path[PATH_MAX];
	struct stat attr;

	CHECK(snprintf(path, sizeof(path), "%s/%s", dir, name) < PATH_MAX);
	if (lstat(path, &attr) == 0)
		file.bytes = (uint64_t)attr.st_size;
	if (backup_head_of(path, &head))
		file.follows_crc64 = head.follows_crc64;
	return file;
}

void backup_aside_read(struct backup_aside *aside, const char *dir)
{
	struct dirent **entries = NULL;
	const int count = scandir(dir, &entries, is_aside, alphasort);

	free(aside->files);
	aside->count = count > 0 ? (size_t)count : 0;
	aside->files = calloc(aside->count + 1, sizeof(*aside->files));
	CHECK(aside->files != NULL);
	for (int i = 0; i < count; i++) {
		aside->files[i] = read_file(dir, entries[i]->d_name);
		free(entries[i]);
	}
	free(entries);
}

bool backup_aside_put(const char *dir, const char *name,
		      enum backup_aside_kind kind, int64_t now_sec,
		      char new_name[BACKUP_ASIDE_NAME_BYTES])
{
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int64_t until_sec = now_sec + BACKUP_RETENTION_HELD_SEC;

	if (fd < 0)
		return cli_fail_errno(dir) == CLI_OK;
	do
		format_name(kind, until_sec++, new_name);
	while (faccessat(fd, new_name, F_OK, 0) == 0);
	const bool ok = backup_file_rename(fd, name, new_name) == 0 &&
			(fsync(fd) == 0 || errno == EINVAL);

	if (!ok)
		cli_fail_errno(dir);
	close(fd);
	return ok;
}
