/* Adds a backup to a directory, and removes old ones. */
#include "client/cli/backup/backup_series.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "common/check.h"
#include "common/units.h"

#define CHAIN_MAX	7
#define NEXT_NAME	"next.tar"
#define INCOMPLETE_NAME "incomplete.tar"

struct series {
	const char *dir;
	struct dirent **files; /* oldest first */
	size_t count;
};

static char *path_of(const struct series *series, const char *name,
		     char path[PATH_MAX])
{
	CHECK(snprintf(path, PATH_MAX, "%s/%s", series->dir, name) < PATH_MAX);
	return path;
}

static int is_backup(const struct dirent *file)
{
	char kind[5] = "";
	int end = 0;

	return sscanf(file->d_name, "%*9[0-9]-%*8[0-9]T%*6[0-9]Z-%4[a-z].tar%n",
		      kind, &end) == 1 &&
	       end > 0 && file->d_name[end] == '\0' &&
	       (strcmp(kind, "full") == 0 || strcmp(kind, "incr") == 0);
}

static unsigned long number_of(const struct dirent *file)
{
	return strtoul(file->d_name, NULL, 10);
}

static int by_number(const struct dirent **a, const struct dirent **b)
{
	return (number_of(*a) > number_of(*b)) -
	       (number_of(*a) < number_of(*b));
}

static void free_list(struct series *series)
{
	for (size_t i = 0; i < series->count; i++)
		free(series->files[i]);
	free(series->files);
	series->files = NULL;
	series->count = 0;
}

static bool read_list(struct series *series)
{
	free_list(series);
	const int count =
		scandir(series->dir, &series->files, is_backup, by_number);

	if (count < 0)
		cli_fail_errno(series->dir);
	else
		series->count = (size_t)count;
	return count >= 0;
}

/* The start of the chain whose last file is end - 1. */
static size_t chain_start(const struct series *series, size_t end)
{
	while (end > 0 && strstr(series->files[--end]->d_name, "-full") == NULL)
		continue;
	return end;
}

/* Read a chain, and count its backups that can be restored. */
static size_t count_sound(const struct series *series, size_t start, size_t end)
{
	uint64_t index = 0;
	size_t at = start;

	for (bool is_sound = true; is_sound && at < end; at += is_sound) {
		char path[PATH_MAX];
		struct backup_set one;
		char *name = path_of(series, series->files[at]->d_name, path);

		is_sound = backup_set_open(&one, &name, 1) &&
			   one.manifests[0].head.since == index &&
			   backup_is_whole(one.files[0], &one.manifests[0]);
		if (is_sound)
			index = one.manifests[0].head.index;
		backup_set_free(&one);
	}
	return at - start;
}

static bool remove_file(const struct series *series, const char *name)
{
	char path[PATH_MAX];

	if (unlink(path_of(series, name, path)) == 0)
		printf("removed %s\n", path);
	else if (errno != ENOENT)
		return cli_fail_errno(path) == CLI_OK;
	return true;
}

/* The newest chain was just verified. Files go newest first, so an interruption
 * leaves no backup without its base. */
static bool prune(const struct series *series, uint32_t keep)
{
	size_t end = chain_start(series, series->count);
	size_t sound_count = series->count - end;

	while (end > 0 && sound_count < keep) {
		const size_t start = chain_start(series, end);

		if (start > 0)
			sound_count += count_sound(series, start, end);
		end = start;
	}
	while (end > 0)
		if (!remove_file(series, series->files[--end]->d_name))
			return false;
	return remove_file(series, INCOMPLETE_NAME);
}

/* The name is durable before an older backup is removed. */
static bool rename_next(const struct series *series, const char *name)
{
	const int fd = open(series->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const bool ok = fd >= 0 && renameat(fd, NEXT_NAME, fd, name) == 0 &&
			(fsync(fd) == 0 || errno == EINVAL);

	if (!ok)
		cli_fail_errno(series->dir);
	if (fd >= 0)
		close(fd);
	return ok;
}

static bool publish(const struct series *series, bool is_full, int64_t now_ns)
{
	const time_t seconds = now_ns / NS_PER_SEC;
	char name[80], date[32];
	struct tm tm;

	CHECK(gmtime_r(&seconds, &tm) != NULL);
	strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", &tm);
	snprintf(name, sizeof(name), "%06lu-%s-%s.tar",
		 series->count > 0
			 ? number_of(series->files[series->count - 1]) + 1
			 : 1,
		 date, is_full ? "full" : "incr");
	if (!rename_next(series, name))
		return false;
	printf("made %s/%s\n", series->dir, name);
	return true;
}

/* `before` stays empty if the next backup has to be a full one. */
static void open_base(const struct series *series, uint32_t keep,
		      char path[PATH_MAX], struct backup_set *before)
{
	const size_t start = chain_start(series, series->count);
	const size_t length = series->count - start;

	if (length == 0 || length >= keep || length >= CHAIN_MAX ||
	    count_sound(series, start, series->count) < length)
		return;
	path_of(series, series->files[series->count - 1]->d_name, path);
	if (!backup_set_open(before, &path, 1))
		backup_set_free(before);
}

static const char *write_next(struct cli *cli, const struct series *series,
			      uint32_t keep, int64_t now_ns)
{
	struct backup_set before = {.count = 0}, made = {.count = 0};
	char base[PATH_MAX], path[PATH_MAX];
	char *next = path_of(series, NEXT_NAME, path);
	const char *failure = NULL;

	open_base(series, keep, base, &before);
	const int status = backup_make(cli, next, &before, BACKUP_OR_FULL);

	backup_set_free(&before);
	if (status != CLI_OK && access(next, F_OK) != 0)
		return "no file was made: the disk is full or fails, or the "
		       "cluster does not answer";
	if (status != CLI_OK) {
		rename_next(series, INCOMPLETE_NAME);
		return "some files cannot be read; the others are "
		       "in " INCOMPLETE_NAME;
	}
	if (!backup_set_open(&made, &next, 1) ||
	    !backup_is_whole(made.files[0], &made.manifests[0]))
		failure = "the new file is damaged or incomplete";
	else if (!publish(series, made.manifests[0].head.since == 0, now_ns))
		failure = "the new file cannot be renamed";
	backup_set_free(&made);
	return failure;
}

const char *backup_series_add(struct cli *cli, const char *dir, uint32_t keep,
			      int64_t now_ns)
{
	struct series series = {.dir = dir};
	const char *failure = "the directory cannot be read or changed";

	if (read_list(&series) && remove_file(&series, NEXT_NAME))
		failure = write_next(cli, &series, keep, now_ns);
	if (failure == NULL && !(read_list(&series) && prune(&series, keep)))
		failure = "old backups cannot be removed";
	free_list(&series);
	return failure;
}
