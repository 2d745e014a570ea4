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

/* A disk with less room may refuse even an empty file. */
#define FULL_BELOW_BYTES (64u * 1024)

#define NO_NEW_CHAIN                                                           \
	SCHEDULES_DISK_FULL ", so the damaged chain cannot be replaced"

static const char no_access[] = "the directory cannot be read or changed";
static const char no_file[] =
	"no file was made: the disk fails, or the cluster does not answer";
static const char no_room[] =
	SCHEDULES_DISK_FULL ", and has no room for a backup "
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

static int64_t now_sec_of(const struct series *series)
{
	return series->order->now_ns / NS_PER_SEC;
}

/* The array has room for one more item. The caller frees it. */
static struct backup_retention_item *describe(const struct backup_list *list)
{
	struct backup_retention_item *items =
		calloc(list->count + 1, sizeof(*items));

	CHECK(items != NULL);
	for (size_t i = 0; i < list->count; i++) {
		const struct backup_list_item *item = &list->items[i];

		items[i] = (struct backup_retention_item){
			.number = item->number,
			.made_sec = item->named_sec,
			.data_bytes = item->head.data_bytes,
			.name_count = item->head.name_count,
			.is_full = item->is_full,
			.is_sound = backup_list_chain_length(item) > 0,
			.is_absent = item->bytes == 0,
		};
	}
	return items;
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

/* False: one of them has turned out to be damaged. */
static bool verify_relied_on(struct series *series,
			     const struct backup_retention_item *items)
{
	for (size_t i = series->list.count; i-- > 0;)
		if (items[i].is_relied_on &&
		    !backup_list_verify_chain(&series->list.items[i]))
			return false;
	return true;
}

/* Backups are read only if that may allow a removal. In a dry run, the backup
 * that would be made counts too. The caller frees the result. */
static struct backup_retention_item *choose_kept(struct series *series)
{
	const struct backup_retention *rules = &series->order->rules;
	const int64_t now_sec = now_sec_of(series);

	for (;;) {
		struct backup_retention_item *items = describe(&series->list);
		size_t count = series->list.count;

		if (series->cli->is_dry) {
			items[count] = backup_retention_next(rules, items,
							     count, now_sec);
			count++;
		}
		if (backup_retention_choose(rules, items, count, now_sec) ==
			    0 ||
		    verify_relied_on(series, items))
			return items;
		free(items);
	}
}

static bool prune(struct series *series)
{
	struct backup_retention_item *items = choose_kept(series);
	bool ok = true;

	for (size_t i = series->list.count; ok && i-- > 0;)
		ok = items[i].stays || remove_range(series, i, i + 1);
	free(items);
	return ok;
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

static uint64_t bytes_of_file(const struct series *series, const char *name)
{
	char path[PATH_MAX];
	struct stat file;

	return lstat(path_of(series, name, path), &file) == 0
		       ? (uint64_t)file.st_size
		       : 0;
}

static uint64_t incomplete_bytes(const struct series *series)
{
	return bytes_of_file(series, BACKUP_LIST_INCOMPLETE) +
	       bytes_of_file(series, BACKUP_LIST_EARLIER);
}

static bool remove_incomplete(const struct series *series)
{
	return (bytes_of_file(series, BACKUP_LIST_EARLIER) == 0 ||
		remove_file(series, BACKUP_LIST_EARLIER)) &&
	       remove_file(series, BACKUP_LIST_INCOMPLETE);
}

/* For a backup that a trial has shown to be complete. The room of incomplete
 * backups counts first, so they cost no complete one (B13). They have the
 * newest data, so they go only if the new backup then fits. */
static bool clear_room(struct series *series, uint64_t needed_bytes)
{
	const uint64_t bytes = incomplete_bytes(series);
	const uint64_t rest_bytes = needed_bytes - MIN(needed_bytes, bytes);

	if (bytes == 0)
		return make_room(series, needed_bytes);
	return (free_bytes(series) >= rest_bytes ||
		make_room(series, rest_bytes)) &&
	       remove_incomplete(series);
}

/* --- adding --- */

/* The name is durable before an older backup is removed. */
static bool rename_file(const struct series *series, const char *from,
			const char *name)
{
	const char *dir = series->order->dir;
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const bool ok = fd >= 0 && backup_file_rename(fd, from, name) == 0 &&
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
	char name[BACKUP_SERIES_NAME_BYTES], date[32];
	struct tm tm;

	if (!backup_head_of(next, &head) || !backup_file_is_whole(next))
		return "the new file is damaged or incomplete";
	/* If this fails, the file is only read more often. */
	(void)utimensat(AT_FDCWD, next, times, AT_SYMLINK_NOFOLLOW);
	CHECK(gmtime_r(&seconds, &tm) != NULL);
	strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", &tm);
	snprintf(name, sizeof(name), "%06lu-%s-%s.tar",
		 MAX(newest != NULL ? newest->number + 1 : 1,
		     series->order->rules.first_own),
		 date, head.since == 0 ? "full" : "incr");
	if (!rename_file(series, BACKUP_LIST_NEXT, name))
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

/* The files that the last incomplete backup lacks. 0: there is no such backup.
 */
static uint64_t count_unsaved(const struct series *series)
{
	struct manifest_head head;
	char path[PATH_MAX];

	return bytes_of_file(series, BACKUP_LIST_INCOMPLETE) > 0 &&
			       backup_head_of(path_of(series,
						      BACKUP_LIST_INCOMPLETE,
						      path),
					      &head)
		       ? head.unsaved_count
		       : 0;
}

/* It replaces the one before. If more files have become unreadable since, that
 * one may have their only copy, so the first such backup stays too. */
static const char *keep_incomplete(const struct series *series, char *next)
{
	const uint64_t before_count = count_unsaved(series);
	struct manifest_head head;

	if (!backup_head_of(next, &head))
		return "the new file is damaged or incomplete";
	if (before_count > 0 && before_count < head.unsaved_count &&
	    bytes_of_file(series, BACKUP_LIST_EARLIER) == 0 &&
	    !rename_file(series, BACKUP_LIST_INCOMPLETE, BACKUP_LIST_EARLIER))
		return "the last incomplete backup cannot be renamed";
	return rename_file(series, BACKUP_LIST_NEXT, BACKUP_LIST_INCOMPLETE)
		       ? SCHEDULES_INCOMPLETE
		       : "the new file cannot be renamed";
}

/* base NULL: a full backup. Only a trial tells how much room a backup needs. */
static const char *write_next(struct series *series,
			      struct backup_list_item *base)
{
	struct backup_outcome outcome;
	char next[PATH_MAX];

	path_of(series, BACKUP_LIST_NEXT, next);
	while (!write_file(series, base, next, &outcome)) {
		if (access(next, F_OK) == 0)
			return keep_incomplete(series, next);
		if (!outcome.lacks_room &&
		    free_bytes(series) >= FULL_BELOW_BYTES)
			return no_file;
		if (chain_start(series, series->list.count) == 0 &&
		    incomplete_bytes(series) == 0)
			return no_room;
		fprintf(stderr, "backup: measuring the room that it needs\n");
		if (!write_file(series, base, "/dev/null", &outcome))
			return base != NULL ? no_file : no_room;
		if (!clear_room(series, outcome.bytes))
			return no_room;
	}
	return publish(series, next);
}

/* Log indexes recur in a successor, so another cluster's chain is no base. */
static bool has_own_chain(const struct series *series)
{
	return series->list.count > 0 &&
	       newest_of(series)->number >= series->order->rules.first_own;
}

/* NULL: a full backup is due. While files cannot be read, the timer tries again
 * each hour. Those tries are incremental, and the full backup waits. */
static struct backup_list_item *choose_base(const struct series *series)
{
	struct backup_list_item *newest = newest_of(series);
	struct backup_retention_item *items = describe(&series->list);
	const bool needs_full = backup_retention_needs_full(
		&series->order->rules, items, series->list.count,
		now_sec_of(series));

	free(items);
	if (needs_full &&
	    !(has_own_chain(series) && backup_list_chain_length(newest) > 0 &&
	      count_unsaved(series) > 0))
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
	if (failure != no_room || base != NULL || !has_own_chain(series))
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
	return remove_incomplete(series) && prune(series)
		       ? NULL
		       : "old backups cannot be removed";
}

/* Only a trial tells whether the backup will be complete. */
static bool spare_room(struct series *series)
{
	const uint64_t spare_bytes = series->order->spare_bytes;
	struct backup_outcome outcome;

	return free_bytes(series) + incomplete_bytes(series) +
			       bytes_of(series, 0, series->list.count) >=
		       spare_bytes &&
	       write_file(series, choose_base(series), "/dev/null", &outcome) &&
	       clear_room(series, spare_bytes);
}

static const char *add(struct series *series)
{
	const uint64_t spare_bytes = series->order->spare_bytes;

	/* The file of a killed run must not count as used room. */
	if (!read_list(series) || !remove_file(series, BACKUP_LIST_NEXT) ||
	    !remove_file(series, BACKUP_LIST_NEXT ".unfinished"))
		return no_access;
	if (free_bytes(series) < spare_bytes && !spare_room(series))
		return SCHEDULES_ROOT_FULL;
	const char *failure = add_and_prune(series);

	/* Pruning may find damage in the chain that was just continued. */
	if (failure == NULL && backup_list_chain_length(newest_of(series)) == 0)
		failure = add_and_prune(series);
	return failure;
}

static const char *add_dry(struct series *series)
{
	char next[PATH_MAX];

	backup_damage_leave_marks();
	if (!read_list(series))
		return no_access;
	cli_skips(series->cli, "create",
		  path_of(series, BACKUP_LIST_NEXT, next));
	return prune(series) ? NULL : no_access;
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

static const char *warning_of(const struct backup_retention *rules,
			      const struct backup_retention_item *items,
			      size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!items[i].is_sound)
			return "some backups are damaged or missing";
	return backup_retention_is_young(rules, items, count) ||
			       !backup_retention_lacks_chain(rules, items,
							     count)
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

static void judge_list(const struct backup_list *list,
		       const struct backup_retention *rules, int64_t now_sec,
		       int64_t every_sec, struct backup_series_health *health)
{
	const size_t count = list->count;
	struct backup_retention_item *items = describe(list);
	const bool is_sound = items[count - 1].is_sound;
	const size_t large =
		backup_retention_find_large(rules, items, count, now_sec);

	health->is_broken = !is_sound && !is_taken_away(list);
	health->is_proved = is_sound && is_proved(&list->items[count - 1]);
	health->warning = warning_of(rules, items, count);
	if (large < count) {
		snprintf(health->large, sizeof(health->large), "%s",
			 list->items[large].name);
		health->large_expiry_ns =
			NS_PER_SEC *
			backup_retention_expiry(rules, items, count, large,
						now_sec, every_sec);
	}
	free(items);
}

struct backup_series_health
backup_series_judge(char *dir, const struct backup_retention *rules,
		    int64_t now_ns, int64_t every_ns)
{
	struct backup_series_health health = {.warning = ""};
	struct backup_list list;

	health.is_known =
		backup_list_read(&list, &dir, 1, BACKUP_LIST_SCHEDULED);
	if (health.is_known && list.count > 0) {
		backup_list_apply_marks(&list, false);
		judge_list(&list, rules, now_ns / NS_PER_SEC,
			   MAX(every_ns / NS_PER_SEC, 1), &health);
	}
	backup_list_free(&list);
	return health;
}
