/* Adds a backup to a directory, and removes old ones (STORAGE.md, B7). */
#include "client/cli/backup/backup_series.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_list.h"
#include "client/cli/backup/backup_packed.h"
#include "common/check.h"
#include "common/units.h"

#define CHAIN_MAX 7
/* So many backups of a new directory may depend on one full backup. */
#define FIRST_CHAIN_MAX 3u
/* A disk with less room may refuse even an empty file. */
#define FULL_BELOW_BYTES (64u * 1024)

#define NO_NEW_CHAIN "the disk is full, so the damaged chain cannot be replaced"

static const char no_access[] = "the directory cannot be read or changed";
static const char no_file[] =
	"no file was made: the disk fails, or the cluster does not answer";
static const char no_room[] = "the disk is full, and has no room for a backup "
			      "beside the last whole chain";

struct series {
	struct cli *cli;
	const struct backup_series_order *order;
	struct backup_list list; /* a removed file stays in it, as damaged */
};

static char *path_of(const struct series *series, const char *name,
		     char path[PATH_MAX])
{
	CHECK(snprintf(path, PATH_MAX, "%s/%s", series->order->dir, name) <
	      PATH_MAX);
	return path;
}

static bool read_list(struct series *series)
{
	backup_list_free(&series->list);
	if (!backup_list_read(&series->list, &series->order->dir, 1,
			      BACKUP_LIST_SCHEDULED))
		return false;
	backup_list_apply_marks(&series->list, true);
	return true;
}

static struct backup_list_item *newest_of(const struct series *series)
{
	const struct backup_list *list = &series->list;

	return list->count > 0 ? &list->items[list->count - 1] : NULL;
}

static uint32_t chains_wanted(uint32_t keep)
{
	return MIN(keep, 2);
}

static bool lacks_chain(const struct backup_list *list, uint32_t keep)
{
	size_t count = 0;

	for (size_t i = 0; i < list->count; i++)
		count += backup_list_chain_length(&list->items[i]) == 1;
	return count < chains_wanted(keep);
}

/* --- removing --- */

/* The start of the chain whose last file is end - 1. */
static size_t chain_start(const struct series *series, size_t end)
{
	while (end > 0 && !series->list.items[--end].is_full)
		continue;
	return end;
}

static size_t chain_end(const struct series *series, size_t start)
{
	while (++start < series->list.count &&
	       !series->list.items[start].is_full)
		continue;
	return start;
}

static bool remove_file(const struct series *series, const char *name)
{
	char path[PATH_MAX];

	if (cli_skips(series->cli, "remove", path_of(series, name, path)))
		return true;
	if (backup_file_remove(path) == 0)
		result_print("removed", "removed {path}",
			     result_path("path", path));
	else if (errno != ENOENT)
		return cli_fail_errno(path) == CLI_OK;
	return true;
}

/* Files go newest first, so an interruption leaves none without its base. */
static bool remove_range(struct series *series, size_t start, size_t end)
{
	while (end > start) {
		struct backup_list_item *item = &series->list.items[--end];

		if (!remove_file(series, item->name))
			return false;
		item->state = BACKUP_LIST_DAMAGED;
		item->bytes = 0;
	}
	return true;
}

/* The first file that the newest `keep` backups and the newest `chains` chains
 * need. Backups that are known to be damaged do not count; with `verifies`,
 * each one that counts is read. */
static size_t first_needed(struct series *series, uint32_t keep,
			   uint32_t chains, bool verifies)
{
	size_t start = series->list.count;
	uint32_t backup_count = 0, chain_count = 0;

	for (size_t at = start; at-- > 0;) {
		struct backup_list_item *item = &series->list.items[at];
		const bool counts =
			verifies ? backup_list_verify_chain(item)
				 : backup_list_chain_length(item) > 0;

		if (!counts)
			continue;
		chain_count += at < start;
		start = chain_start(series, at + 1);
		if (++backup_count >= keep && chain_count >= chains)
			return start;
	}
	return 0;
}

/* Earlier backups are read only if that may allow a removal. */
static bool prune(struct series *series, uint32_t keep, uint32_t chains)
{
	if (keep == 0)
		return remove_range(series, 0, series->list.count);
	return first_needed(series, keep, chains, false) == 0 ||
	       remove_range(series, 0,
			    first_needed(series, keep, chains, true));
}

/* --- room --- */

static uint64_t free_bytes(const struct series *series)
{
	struct statvfs disk;

	return statvfs(series->order->dir, &disk) == 0
		       ? (uint64_t)disk.f_bavail * disk.f_frsize
		       : UINT64_MAX;
}

static uint64_t bytes_of(const struct series *series, size_t start, size_t end)
{
	uint64_t bytes = 0;

	while (start < end)
		bytes += series->list.items[start++].bytes;
	return bytes;
}

/* Removes chains from `start` on, up to `stop` or until nothing is missing. */
static bool remove_chains(struct series *series, size_t start, size_t stop,
			  uint64_t *missing_bytes)
{
	for (size_t end; start < stop && *missing_bytes > 0; start = end) {
		end = chain_end(series, start);
		*missing_bytes -=
			MIN(*missing_bytes, bytes_of(series, start, end));
		if (!remove_range(series, start, end))
			return false;
	}
	return true;
}

/* The start of the newest chain that gives all files of some day; or the list's
 * end. Damage between the contents does not count. */
static size_t find_last_complete(struct series *series)
{
	for (size_t at = series->list.count; at-- > 0;) {
		struct backup_list_item *item = &series->list.items[at];

		if (backup_list_verify_chain(item) ||
		    (item->is_full && item->bytes > 0 &&
		     backup_file_has_contents(item->path)))
			return chain_start(series, at + 1);
	}
	return series->list.count;
}

/* Remove at least one chain, and go on until so much is free. Damaged ones go
 * first, then the oldest, and the last whole one stays. False: that would not
 * be enough, or none is whole, so all stay. */
static bool make_room(struct series *series, uint64_t needed_bytes)
{
	const size_t count = series->list.count;
	const uint64_t room_bytes = free_bytes(series);
	uint64_t missing_bytes =
		needed_bytes > room_bytes ? needed_bytes - room_bytes : 1;

	if (bytes_of(series, 0, count) < missing_bytes)
		return false;
	const size_t kept = find_last_complete(series);

	if (kept == count ||
	    bytes_of(series, 0, kept) +
			    bytes_of(series, chain_end(series, kept), count) <
		    missing_bytes)
		return false;
	backup_say(
		"backup", series->order->dir,
		"the disk is full; removing old backups, so fewer may be kept");
	return remove_chains(series, chain_end(series, kept), count,
			     &missing_bytes) &&
	       remove_chains(series, 0, kept, &missing_bytes);
}

static uint64_t incomplete_bytes(const struct series *series)
{
	char path[PATH_MAX];
	struct stat file;

	return lstat(path_of(series, BACKUP_LIST_INCOMPLETE, path), &file) == 0
		       ? (uint64_t)file.st_size
		       : 0;
}

/* An incomplete backup has the newest data, so it is the last to go. */
static bool displace_incomplete(struct series *series, uint64_t needed_bytes)
{
	const uint64_t bytes = incomplete_bytes(series);
	const uint64_t rest_bytes = needed_bytes - MIN(needed_bytes, bytes);

	return bytes > 0 &&
	       (free_bytes(series) >= rest_bytes ||
		make_room(series, rest_bytes)) &&
	       remove_file(series, BACKUP_LIST_INCOMPLETE);
}

/* --- adding --- */

/* The name is durable before an older backup is removed. */
static bool rename_next(const struct series *series, const char *name)
{
	const char *dir = series->order->dir;
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const bool ok = fd >= 0 &&
			backup_file_rename(fd, BACKUP_LIST_NEXT, name) == 0 &&
			(fsync(fd) == 0 || errno == EINVAL);

	if (!ok)
		cli_fail_errno(dir);
	if (fd >= 0)
		close(fd);
	return ok;
}

static const char *publish(const struct series *series, char *next)
{
	const struct backup_list_item *newest = newest_of(series);
	const time_t seconds = series->order->now_ns / NS_PER_SEC;
	const struct timespec times[] = {{.tv_sec = seconds},
					 {.tv_sec = seconds}};
	struct manifest_head head;
	char name[80], date[32];
	struct tm tm;

	if (!backup_head_of(next, &head) || !backup_file_is_whole(next))
		return "the new file is damaged or incomplete";
	/* If this fails, the file is only read more often. */
	(void)utimensat(AT_FDCWD, next, times, AT_SYMLINK_NOFOLLOW);
	CHECK(gmtime_r(&seconds, &tm) != NULL);
	strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", &tm);
	snprintf(name, sizeof(name), "%06lu-%s-%s.tar",
		 newest != NULL ? newest->number + 1 : 1, date,
		 head.since == 0 ? "full" : "incr");
	if (!rename_next(series, name))
		return "the new file cannot be renamed";
	char made[PATH_MAX];

	result_print("made", "made {path}",
		     result_path("path", path_of(series, name, made)));
	return NULL;
}

/* A base that has turned out to be damaged is not continued. */
static bool write_file(const struct series *series,
		       struct backup_list_item *base, const char *path,
		       struct backup_outcome *outcome)
{
	struct backup_set before = {.count = 0};

	if (backup_list_chain_length(base) > 0 &&
	    !backup_set_open(&before, &base->path, 1))
		backup_set_free(&before);
	const int status = backup_make(series->cli, path, &before,
				       BACKUP_COMPACT_OR_FULL, outcome);

	backup_set_free(&before);
	return status == CLI_OK;
}

/* base NULL: a full backup. Only a trial tells how much room a backup needs. */
static const char *write_next(struct series *series,
			      struct backup_list_item *base)
{
	struct backup_outcome outcome;
	char next[PATH_MAX];

	path_of(series, BACKUP_LIST_NEXT, next);
	while (!write_file(series, base, next, &outcome)) {
		if (access(next, F_OK) == 0) {
			rename_next(series, BACKUP_LIST_INCOMPLETE);
			return "some files cannot be read; the others are "
			       "in " BACKUP_LIST_INCOMPLETE;
		}
		if (!outcome.lacks_room &&
		    free_bytes(series) >= FULL_BELOW_BYTES)
			return no_file;
		if (chain_start(series, series->list.count) == 0 &&
		    incomplete_bytes(series) == 0)
			return no_room;
		fprintf(stderr, "backup: measuring the room that it needs\n");
		if (!write_file(series, base, "/dev/null", &outcome))
			return base != NULL ? no_file : no_room;
		if (!make_room(series, outcome.bytes) &&
		    !displace_incomplete(series, outcome.bytes))
			return no_room;
	}
	return publish(series, next);
}

/* NULL: a full backup is due. */
static struct backup_list_item *choose_base(const struct series *series)
{
	struct backup_list_item *newest = newest_of(series);
	const size_t length = backup_list_chain_length(newest);

	if (length == 0 || length >= series->order->keep || length >= CHAIN_MAX)
		return NULL;
	if (newest->number >= FIRST_CHAIN_MAX &&
	    lacks_chain(&series->list, series->order->keep))
		return NULL;
	for (struct backup_list_item *item = newest; item; item = item->base)
		if ((item->is_touched || series->order->rereads) &&
		    !backup_list_verify_file(item))
			return NULL;
	return newest;
}

/* New files must not go unsaved because an old one is damaged. */
static const char *extend_damaged(struct series *series)
{
	struct backup_list_item *base = newest_of(series);
	struct backup_set before = {.count = 0};
	struct backup_outcome outcome;
	char next[PATH_MAX];

	path_of(series, BACKUP_LIST_NEXT, next);
	const bool is_saved = backup_list_has_heads(base) &&
			      backup_set_open(&before, &base->path, 1) &&
			      backup_make(series->cli, next, &before,
					  BACKUP_COMPACT, &outcome) == CLI_OK &&
			      publish(series, next) == NULL;

	backup_set_free(&before);
	return is_saved ? NO_NEW_CHAIN "; only the changes were saved"
			: NO_NEW_CHAIN;
}

/* Each kind of backup stands in for the other. */
static const char *write_any(struct series *series)
{
	struct backup_list_item *base = choose_base(series);
	const char *failure = write_next(series, base);

	/* The restart of a node must not cost a full backup. */
	if (failure == no_file && base != NULL)
		failure = write_next(series, base);
	if (failure == no_file && base != NULL) {
		fprintf(stderr, "backup: trying a full backup instead\n");
		return write_next(series, NULL);
	}
	if (failure != no_room || base != NULL || series->list.count == 0)
		return failure;
	fprintf(stderr, "backup: trying an incremental backup instead\n");
	return backup_list_verify_chain(newest_of(series))
		       ? write_next(series, newest_of(series))
		       : extend_damaged(series);
}

static const char *add_and_prune(struct series *series)
{
	const char *failure = write_any(series);

	if (failure != NULL)
		return failure;
	if (!read_list(series) || series->list.count == 0)
		return no_access;
	if (newest_of(series)->state == BACKUP_LIST_UNREAD)
		newest_of(series)->state = BACKUP_LIST_WHOLE;
	return prune(series, series->order->keep,
		     chains_wanted(series->order->keep)) &&
			       remove_file(series, BACKUP_LIST_INCOMPLETE)
		       ? NULL
		       : "old backups cannot be removed";
}

static const char *add(struct series *series)
{
	const uint64_t spare_bytes = series->order->spare_bytes;

	/* The file of a killed run must not count as used room. */
	if (!read_list(series) || !remove_file(series, BACKUP_LIST_NEXT) ||
	    !remove_file(series, BACKUP_LIST_NEXT ".unfinished"))
		return no_access;
	if (free_bytes(series) < spare_bytes && !make_room(series, spare_bytes))
		return "a full backup would leave less than a tenth of the "
		       "root disk free";
	const char *failure = add_and_prune(series);

	/* Pruning may find damage in the chain that was just continued. */
	if (failure == NULL && backup_list_chain_length(newest_of(series)) == 0)
		failure = add_and_prune(series);
	return failure;
}

/* The new backup would be one of those that are kept. */
static const char *add_dry(struct series *series)
{
	const uint32_t keep = series->order->keep;
	char next[PATH_MAX];

	backup_damage_leave_marks();
	if (!read_list(series))
		return no_access;
	cli_skips(series->cli, "create",
		  path_of(series, BACKUP_LIST_NEXT, next));
	const uint32_t chains =
		chains_wanted(keep) - (choose_base(series) == NULL);

	return prune(series, keep - 1, chains) ? NULL : no_access;
}

const char *backup_series_add(struct cli *cli,
			      const struct backup_series_order *order)
{
	struct series series = {.cli = cli, .order = order};
	const char *failure = cli->is_dry ? add_dry(&series) : add(&series);

	backup_list_free(&series.list);
	return failure;
}

/* --- health --- */

static const char *warning_of(const struct backup_list *list, uint32_t keep)
{
	for (size_t i = 0; i < list->count; i++)
		if (backup_list_chain_length(&list->items[i]) == 0)
			return "some backups are damaged or missing";
	const bool is_new = list->items[0].number == 1 &&
			    list->count <= MIN(keep, FIRST_CHAIN_MAX);

	return is_new || !lacks_chain(list, keep)
		       ? ""
		       : "there is only one chain of backups; a second one "
			 "needs room for a full backup";
}

static bool is_proved(const struct backup_list_item *item)
{
	bool is_all_read = true;

	for (; item != NULL; item = item->base) {
		const enum backup_damage damage = backup_damage_of(item->path);

		if (damage == BACKUP_DAMAGE_MENDED)
			return true;
		is_all_read &= damage == BACKUP_DAMAGE_NONE;
	}
	return is_all_read;
}

/* Some users move or compress each new archive. That must not look like damage,
 * which would cost a full backup each hour. */
static bool is_taken_away(const struct backup_list *list)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < list->count; i++)
		bytes += list->items[i].bytes;
	return bytes == 0 ||
	       backup_packed_state(list->items[list->count - 1].path) != NULL;
}

struct backup_series_health backup_series_judge(char *dir, uint32_t keep)
{
	struct backup_series_health health = {.warning = ""};
	struct backup_list list;

	if (backup_list_read(&list, &dir, 1, BACKUP_LIST_SCHEDULED) &&
	    list.count > 0) {
		const struct backup_list_item *newest =
			&list.items[list.count - 1];

		backup_list_apply_marks(&list, false);
		const bool is_sound = backup_list_chain_length(newest) > 0;

		health.is_broken = !is_sound && !is_taken_away(&list);
		health.is_proved = is_sound && is_proved(newest);
		health.warning = warning_of(&list, keep);
	}
	backup_list_free(&list);
	return health;
}
