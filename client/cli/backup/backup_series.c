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
static const char no_rename[] = "the last incomplete backup cannot be renamed";
static const char no_room[] =
	SCHEDULES_DISK_FULL ", and has no room for a backup "
			    "beside the last whole chain";

struct series {
	struct cli *cli;
	const struct backup_series_order *order;
	struct backup_retention rules; /* the order's, after prolong_holds() */
	struct backup_list list;   /* a removed file stays in it, as damaged */
	struct backup_aside aside; /* a removed file has 0 bytes */
	char *dropped;
};

static char *path_of(const struct series *series, const char *name,
		     char path[PATH_MAX])
{
	CHECK(snprintf(path, PATH_MAX, "%s/%s", series->order->dir, name) <
	      PATH_MAX);
	return path;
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

static int64_t held_until_sec_of(const struct backup_list_item *base,
				 const struct backup_aside *aside)
{
	int64_t until_sec = 0;

	for (size_t i = 0; i < aside->count; i++) {
		const struct backup_aside_file *file = &aside->files[i];

		if (file->follows_crc64 != 0 &&
		    file->follows_crc64 == base->head.file_crc64)
			until_sec = MAX(until_sec, file->until_sec);
	}
	return until_sec;
}

/* The array has room for one more item. The caller frees it. */
static struct backup_retention_item *describe(const struct backup_list *list,
					      const struct backup_aside *aside)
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
			.held_until_sec = held_until_sec_of(item, aside),
		};
	}
	return items;
}

static void prolong_holds(const struct backup_list *list,
			  struct backup_aside *aside,
			  struct backup_retention *rules, int64_t now_sec,
			  int64_t every_sec)
{
	struct backup_retention_item *items = describe(list, aside);

	rules->held_until_sec = backup_retention_hold_end(
		items, list->count, rules->held_until_sec, now_sec, every_sec);
	for (size_t i = 0; i < aside->count; i++)
		aside->files[i].until_sec = backup_retention_hold_end(
			items, list->count, aside->files[i].until_sec, now_sec,
			every_sec);
	free(items);
}

static bool read_list(struct series *series)
{
	backup_list_free(&series->list);
	if (!backup_list_read(&series->list, &series->order->dir, 1,
			      BACKUP_LIST_SCHEDULED))
		return false;
	backup_list_apply_marks(&series->list, true);
	backup_aside_read(&series->aside, series->order->dir);
	series->rules = series->order->rules;
	prolong_holds(&series->list, &series->aside, &series->rules,
		      now_sec_of(series), series->order->every_sec);
	return true;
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

/* In a dry run, the backup that would be made counts too. */
static size_t choose(const struct series *series,
		     struct backup_retention_item *items)
{
	const struct backup_retention *rules = &series->rules;
	const int64_t now_sec = now_sec_of(series);
	size_t count = series->list.count;

	if (series->cli->is_dry) {
		items[count] =
			backup_retention_next(rules, items, count, now_sec);
		count++;
	}
	return backup_retention_choose(rules, items, count, now_sec);
}

/* Backups are read only if that may allow a removal. The caller frees the
 * result. */
static struct backup_retention_item *choose_kept(struct series *series)
{
	for (;;) {
		struct backup_retention_item *items =
			describe(&series->list, &series->aside);

		if (choose(series, items) == 0 ||
		    verify_relied_on(series, items))
			return items;
		free(items);
	}
}

/* NULL: the damage of its chain costs a restore nothing. */
static const struct backup_list_item *
find_loss(const struct backup_list_item *item)
{
	for (; item != NULL; item = item->is_full ? NULL : item->base)
		if (item->state == BACKUP_LIST_DAMAGED &&
		    !backup_file_has_contents(item->path))
			return item;
	return NULL;
}

/* Returns a file that has lost data, although `hoped` counts on it; or NULL. */
static const struct backup_list_item *
find_false_hope(const struct series *series,
		const struct backup_retention_item *items,
		const struct backup_retention_item *hoped)
{
	const struct backup_list_item *lossy = NULL;

	for (size_t i = 0; lossy == NULL && i < series->list.count; i++)
		if (hoped[i].stays && hoped[i].is_sound && !items[i].stays)
			lossy = find_loss(&series->list.items[i]);
	return lossy;
}

/* A backup is as good as its chain. */
static void spread_losses(const struct backup_list *list,
			  struct backup_retention_item *hoped)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct backup_list_item *base = list->items[i].base;

		if (!hoped[i].is_full)
			hoped[i].is_sound &= base != NULL &&
					     hoped[base - list->items].is_sound;
	}
}

/* A damaged backup that still gives all files stays as long as a sound one
 * would, but it displaces none (B11). */
static void keep_restorable(const struct series *series,
			    struct backup_retention_item *items)
{
	const struct backup_list *list = &series->list;
	struct backup_retention_item *hoped = describe(list, &series->aside);

	for (size_t i = 0; i < list->count; i++)
		hoped[i].is_sound = !hoped[i].is_absent;
	for (;;) {
		spread_losses(list, hoped);
		choose(series, hoped);
		const struct backup_list_item *lossy =
			find_false_hope(series, items, hoped);

		if (lossy == NULL)
			break;
		hoped[lossy - list->items].is_sound = false;
	}
	for (size_t i = 0; i < list->count; i++)
		items[i].stays |= hoped[i].stays && hoped[i].is_sound;
	free(hoped);
}

static bool remove_expired_aside(const struct series *series)
{
	for (size_t i = 0; i < series->aside.count; i++)
		if (series->aside.files[i].until_sec <= now_sec_of(series) &&
		    !remove_file(series, series->aside.files[i].name))
			return false;
	return true;
}

static bool prune(struct series *series)
{
	struct backup_retention_item *items = choose_kept(series);
	bool ok = remove_expired_aside(series);

	keep_restorable(series, items);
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

static uint64_t aside_bytes(const struct series *series)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < series->aside.count; i++)
		bytes += series->aside.files[i].bytes;
	return bytes;
}

static void say_dropped(const struct series *series, const char *name)
{
	char path[PATH_MAX];

	backup_say("warning", path_of(series, name, path),
		   "it goes before its time, because the disk is full and "
		   "nothing else can go");
	snprintf(series->dropped, BACKUP_RETENTION_NAME_BYTES, "%s", name);
}

/* The removals for one backup. */
struct clearing {
	struct backup_retention_item *items;
	size_t large;
	size_t kept; /* the start of the chain that must stay */
	uint64_t missing_bytes;
};

static enum backup_retention_rank
rank_of(const struct series *series, const struct clearing *clearing, size_t at)
{
	return backup_retention_rank_of(&series->rules, &clearing->items[at],
					at == clearing->large,
					now_sec_of(series));
}

/* The newest file of a chain that has its highest rank. */
static size_t find_dearest(const struct series *series,
			   const struct clearing *clearing, size_t start)
{
	size_t dearest = start;

	for (size_t i = start; i < chain_end(series, start); i++)
		if (rank_of(series, clearing, i) >=
		    rank_of(series, clearing, dearest))
			dearest = i;
	return dearest;
}

/* Removes the chains of one rank from `start` on, up to `stop` or until nothing
 * is missing. */
static bool remove_chains(struct series *series, struct clearing *clearing,
			  enum backup_retention_rank rank, size_t start,
			  size_t stop)
{
	for (size_t end; start < stop && clearing->missing_bytes > 0;
	     start = end) {
		const size_t dearest = find_dearest(series, clearing, start);

		end = chain_end(series, start);
		const uint64_t bytes = bytes_of(series, start, end);

		if (rank_of(series, clearing, dearest) != rank)
			continue;
		if (bytes > 0 && rank != BACKUP_RETENTION_ORDINARY)
			say_dropped(series, series->list.items[dearest].name);
		clearing->missing_bytes -= MIN(clearing->missing_bytes, bytes);
		if (!remove_range(series, start, end))
			return false;
	}
	return true;
}

/* Damaged chains go first, then the oldest. */
static bool remove_rank(struct series *series, struct clearing *clearing,
			enum backup_retention_rank rank)
{
	return remove_chains(series, clearing, rank,
			     chain_end(series, clearing->kept),
			     series->list.count) &&
	       remove_chains(series, clearing, rank, 0, clearing->kept);
}

/* With `unexpired`, removes the incomplete backups whose time is not over.
 * Without it, removes all other files that were set aside. */
static bool remove_aside(struct series *series, struct clearing *clearing,
			 bool unexpired)
{
	for (size_t i = 0;
	     i < series->aside.count && clearing->missing_bytes > 0; i++) {
		struct backup_aside_file *file = &series->aside.files[i];

		if (file->bytes == 0 ||
		    unexpired != (file->kind == BACKUP_ASIDE_INCOMPLETE &&
				  now_sec_of(series) < file->until_sec))
			continue;
		if (unexpired)
			say_dropped(series, file->name);
		if (!remove_file(series, file->name))
			return false;
		clearing->missing_bytes -=
			MIN(clearing->missing_bytes, file->bytes);
		file->bytes = 0;
	}
	return true;
}

/* A backup that may have the only copy of some files goes last (B7). */
static bool remove_in_order(struct series *series, size_t kept,
			    uint64_t missing_bytes)
{
	struct clearing clearing = {
		.items = describe(&series->list, &series->aside),
		.kept = kept,
		.missing_bytes = missing_bytes};

	clearing.large = backup_retention_find_large(
		&series->rules, clearing.items, series->list.count,
		now_sec_of(series));
	const bool ok =
		remove_aside(series, &clearing, false) &&
		remove_rank(series, &clearing, BACKUP_RETENTION_ORDINARY) &&
		remove_rank(series, &clearing, BACKUP_RETENTION_INHERITED) &&
		remove_rank(series, &clearing, BACKUP_RETENTION_LARGE) &&
		remove_aside(series, &clearing, true) &&
		remove_rank(series, &clearing, BACKUP_RETENTION_BASE);

	free(clearing.items);
	return ok;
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

/* Remove at least one backup, and go on until so much is free. The last whole
 * chain stays. False: that would not be enough, or none is whole, so all stay.
 */
static bool make_room(struct series *series, uint64_t needed_bytes)
{
	const size_t count = series->list.count;
	const uint64_t room_bytes = free_bytes(series);
	uint64_t missing_bytes =
		needed_bytes > room_bytes ? needed_bytes - room_bytes : 1;

	if (bytes_of(series, 0, count) + aside_bytes(series) < missing_bytes)
		return false;
	const size_t kept = find_last_complete(series);

	if (kept == count ||
	    aside_bytes(series) + bytes_of(series, 0, kept) +
			    bytes_of(series, chain_end(series, kept), count) <
		    missing_bytes)
		return false;
	backup_say(
		"backup", series->order->dir,
		"the disk is full; removing old backups, so fewer may be kept");
	return remove_in_order(series, kept, missing_bytes);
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

/* --- incomplete backups --- */

static const char *const incomplete_names[] = {BACKUP_LIST_EARLIER,
					       BACKUP_LIST_INCOMPLETE};

#define INCOMPLETE_COUNT                                                       \
	(sizeof(incomplete_names) / sizeof(incomplete_names[0]))

/* Log indexes recur in a successor, so another cluster's chain is no base. */
static bool has_own_chain(const struct series *series)
{
	return series->list.count > 0 &&
	       newest_of(series)->number >= series->rules.first_own;
}

static struct backup_retention_item sizes_of(const struct manifest_head *head)
{
	return (struct backup_retention_item){.data_bytes = head->data_bytes,
					      .name_count = head->name_count};
}

/* Is this incomplete backup another cluster's, or has it much that the next
 * backup lacks? next NULL: that is not known. */
static bool must_stay(const struct series *series, const char *name,
		      const struct backup_retention_item *next)
{
	const struct backup_list_item *newest = newest_of(series);
	struct backup_retention_item complete = {.name_count = 0};
	struct manifest_head head;
	char path[PATH_MAX];

	if (bytes_of_file(series, name) == 0 ||
	    !backup_head_of(path_of(series, name, path), &head))
		return false;
	if (head.ts_ns < series->order->taken_ns ||
	    (head.since != 0 && !has_own_chain(series)))
		return true;
	if (newest != NULL)
		complete = sizes_of(&newest->head);
	return next != NULL &&
	       backup_retention_loses_much(complete, sizes_of(&head), *next);
}

/* It comes before each removal or replacement of an incomplete backup (B13). */
static bool set_aside(struct series *series, struct backup_retention_item next)
{
	char name[BACKUP_ASIDE_NAME_BYTES], path[PATH_MAX];

	for (size_t i = 0; i < INCOMPLETE_COUNT; i++) {
		if (!must_stay(series, incomplete_names[i], &next))
			continue;
		if (!backup_aside_put(series->order->dir, incomplete_names[i],
				      BACKUP_ASIDE_INCOMPLETE,
				      now_sec_of(series), name))
			return false;
		result_print("kept", "kept {path}",
			     result_path("path", path_of(series, name, path)));
		backup_aside_read(&series->aside, series->order->dir);
	}
	return true;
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
static bool clear_room(struct series *series,
		       const struct backup_outcome *trial,
		       uint64_t needed_bytes)
{
	if (!set_aside(series, (struct backup_retention_item){
				       .data_bytes = trial->data_bytes,
				       .name_count = trial->name_count}))
		return false;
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

static const char *publish(struct series *series, char *next)
{
	const struct backup_list_item *newest = newest_of(series);
	const time_t seconds = series->order->now_ns / NS_PER_SEC;
	const struct timespec times[] = {{.tv_sec = seconds},
					 {.tv_sec = seconds}};
	struct manifest_head head;
	char name[BACKUP_RETENTION_NAME_BYTES], date[32];
	struct tm tm;

	if (!backup_head_of(next, &head) || !backup_file_is_whole(next))
		return "the new file is damaged or incomplete";
	if (!set_aside(series, sizes_of(&head)))
		return no_rename;
	/* If this fails, the file is only read more often. */
	(void)utimensat(AT_FDCWD, next, times, AT_SYMLINK_NOFOLLOW);
	CHECK(gmtime_r(&seconds, &tm) != NULL);
	strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", &tm);
	snprintf(name, sizeof(name), "%06lu-%s-%s.tar",
		 MAX(newest != NULL ? newest->number + 1 : 1,
		     series->rules.first_own),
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
static const char *keep_incomplete(struct series *series, char *next)
{
	struct manifest_head head;

	if (!backup_head_of(next, &head))
		return "the new file is damaged or incomplete";
	if (!set_aside(series, sizes_of(&head)))
		return no_rename;
	const uint64_t before_count = count_unsaved(series);

	if (before_count > 0 && before_count < head.unsaved_count &&
	    bytes_of_file(series, BACKUP_LIST_EARLIER) == 0 &&
	    !rename_file(series, BACKUP_LIST_INCOMPLETE, BACKUP_LIST_EARLIER))
		return no_rename;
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
		    incomplete_bytes(series) + aside_bytes(series) == 0)
			return no_room;
		fprintf(stderr, "backup: measuring the room that it needs\n");
		if (!write_file(series, base, "/dev/null", &outcome))
			return base != NULL ? no_file : no_room;
		if (!clear_room(series, &outcome, outcome.bytes))
			return no_room;
	}
	return publish(series, next);
}

/* NULL: a full backup is due. While files cannot be read, the timer tries again
 * each hour. Those tries are incremental, and the full backup waits. */
static struct backup_list_item *choose_base(const struct series *series)
{
	struct backup_list_item *newest = newest_of(series);
	struct backup_retention_item *items =
		describe(&series->list, &series->aside);
	const bool needs_full = backup_retention_needs_full(
		&series->rules, items, series->list.count, now_sec_of(series));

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
			       aside_bytes(series) +
			       bytes_of(series, 0, series->list.count) >=
		       spare_bytes &&
	       write_file(series, choose_base(series), "/dev/null", &outcome) &&
	       clear_room(series, &outcome, spare_bytes);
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
	char path[PATH_MAX];

	backup_damage_leave_marks();
	if (!read_list(series))
		return no_access;
	cli_skips(series->cli, "create",
		  path_of(series, BACKUP_LIST_NEXT, path));
	for (size_t i = 0; i < INCOMPLETE_COUNT; i++) {
		const char *name = incomplete_names[i];

		if (bytes_of_file(series, name) > 0)
			cli_skips(series->cli,
				  must_stay(series, name, NULL) ? "set aside"
								: "remove",
				  path_of(series, name, path));
	}
	return prune(series) ? NULL : no_access;
}

const char *backup_series_add(struct cli *cli,
			      const struct backup_series_order *order,
			      char dropped[BACKUP_RETENTION_NAME_BYTES])
{
	struct series series = {.cli = cli, .order = order, .dropped = dropped};

	dropped[0] = '\0';
	const char *failure = cli->is_dry ? add_dry(&series) : add(&series);

	backup_list_free(&series.list);
	free(series.aside.files);
	return failure;
}

/* --- health --- */

static const char *warning_of(const struct backup_retention *rules,
			      const struct backup_retention_item *items,
			      size_t count)
{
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
		       const struct backup_aside *aside,
		       const struct backup_retention *rules, int64_t now_sec,
		       int64_t every_sec, struct backup_series_health *health)
{
	const size_t count = list->count;
	struct backup_retention_item *items = describe(list, aside);
	const bool is_sound = items[count - 1].is_sound;
	const size_t large =
		backup_retention_find_large(rules, items, count, now_sec);

	health->is_broken = !is_sound && !is_taken_away(list);
	health->is_proved = is_sound && is_proved(&list->items[count - 1]);
	for (size_t i = 0; i < count; i++)
		health->has_damage |= !items[i].is_sound;
	health->warning = health->has_damage
				  ? "some backups are damaged or missing"
				  : warning_of(rules, items, count);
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

static void judge_aside(const struct backup_aside *aside,
			struct backup_series_health *health)
{
	for (size_t i = 0; i < aside->count; i++) {
		const struct backup_aside_file *file = &aside->files[i];
		const int64_t until_ns =
			MIN(MAX(file->until_sec, 1), INT64_MAX / NS_PER_SEC) *
			NS_PER_SEC;

		if (file->kind != BACKUP_ASIDE_INCOMPLETE ||
		    (health->large_expiry_ns != 0 &&
		     health->large_expiry_ns < until_ns))
			continue;
		snprintf(health->large, sizeof(health->large), "%s",
			 file->name);
		health->large_expiry_ns = until_ns;
	}
}

struct backup_series_health
backup_series_judge(char *dir, const struct backup_retention *rules,
		    int64_t now_ns, int64_t every_ns)
{
	struct backup_series_health health = {.warning = ""};
	struct backup_aside aside = {.count = 0};
	struct backup_list list;

	backup_aside_read(&aside, dir);
	health.is_known =
		backup_list_read(&list, &dir, 1, BACKUP_LIST_SCHEDULED);
	if (health.is_known && list.count > 0) {
		const int64_t now_sec = now_ns / NS_PER_SEC;
		const int64_t every_sec = MAX(every_ns / NS_PER_SEC, 1);
		struct backup_retention held = *rules;

		backup_list_apply_marks(&list, false);
		prolong_holds(&list, &aside, &held, now_sec, every_sec);
		judge_list(&list, &aside, &held, now_sec, every_sec, &health);
	}
	judge_aside(&aside, &health);
	free(aside.files);
	backup_list_free(&list);
	return health;
}
