/* backup verify: checks archives against their checksums, and chains for gaps.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/backup/backup_content.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_index.h"
#include "client/cli/backup/backup_list.h"
#include "client/cli/backup/backup_losses.h"
#include "client/cli/backup/backup_stream.h"
#include "client/cli/copy/transfer.h"
#include "common/check.h"

struct check {
	char *path;
	struct backup_losses *losses;
	struct backup_in *in;	   /* while it is read */
	struct manifest_head head; /* index 0: it cannot be read */
	const struct check *base;
	uint64_t name_count;
	uint64_t content_count;
	uint64_t damaged_count;
	bool has_index;
	bool lacks_files;
	bool is_undamaged; /* but it may lack files */
	bool is_whole;
	bool has_bad_index_file; /* which costs the archive nothing */
};

/* --- one file --- */

static void count_content(struct check *check, uint64_t at, bool is_sound)
{
	check->content_count++;
	check->damaged_count += !is_sound;
	if (!is_sound && check->losses != NULL)
		backup_losses_add(check->losses, &check->head, at);
}

static bool check_name(void *ctx, struct manifest_entry *entry)
{
	struct check *check = ctx;

	check->name_count++;
	check->lacks_files |= entry->from == MANIFEST_NOT_SAVED;
	if (entry->from == check->head.index &&
	    !manifest_is_unchanged(&check->head))
		count_content(check, entry->at,
			      !tar_in_content(check->in, entry, NULL, NULL));
	return true;
}

static bool check_spans(struct check *check)
{
	FILE *records = tar_in_open(check->in, &check->head.inventory);
	struct inventory_span span;

	if (records == NULL) {
		backup_say(check->path, "its inventory",
			   "damaged, and no copy is found; tar(1) may still "
			   "unpack small files");
		return false;
	}
	uint8_t *data = malloc(RAFTFS_WINDOW_BYTES);

	CHECK(data != NULL);
	while (inventory_read_span(records, &span))
		count_content(check, span.at,
			      backup_content_read_span(check->in, &span, data));
	free(data);
	fclose(records);
	check->name_count = check->head.name_count;
	check->lacks_files = check->head.unsaved_count > 0;
	return true;
}

static bool has_contents(const struct check *check)
{
	return check->has_index && check->damaged_count == 0 &&
	       !check->lacks_files;
}

static bool has_archive(const struct check *check)
{
	return access(backup_stream_path(check->path), F_OK) == 0;
}

/* Damage may have spared all that a restore needs of this file. */
static bool gives_all(const struct check *check)
{
	return check->has_index && check->damaged_count == 0 &&
	       has_archive(check);
}

static void check_index_file(struct check *check, bool is_archive_sound)
{
	char *path = backup_index_path(check->path);

	check->has_bad_index_file = backup_in_has_bad_index_file(check->in);
	if (check->has_bad_index_file)
		backup_say(check->path, path,
			   is_archive_sound && !backup_damage_leaves_marks() &&
					   backup_index_mend(check->path)
				   ? "this copy of its index was damaged, and "
				     "is mended from the archive"
				   : "this copy of its index is damaged");
	else if (!has_archive(check))
		backup_say(check->path,
			   "if you have removed it on purpose, remove this too",
			   path);
	free(path);
}

static bool judge(struct check *check, const struct backup_set *one)
{
	bool ok = !backup_set_say_damage(one) && check->damaged_count == 0;
	char count[48];

	snprintf(count, sizeof(count), "%" PRIu64 " of %" PRIu64,
		 check->damaged_count, check->content_count);
	if (check->damaged_count > 0)
		backup_say(check->path,
			   check->head.is_compact
				   ? "ranges with damaged content"
				   : "files with damaged content",
			   count);
	if (check->lacks_files)
		backup_say(check->path, "not complete",
			   "unreadable files were not saved");
	if (ok && !backup_in_is_sound(check->in)) {
		backup_say(check->path, "between the contents",
			   "damaged; the content of every file is whole");
		ok = false;
	}
	check_index_file(check, ok);
	return ok;
}

static struct check check_file(char *path, struct backup_losses *losses)
{
	struct check check = {.path = path, .losses = losses};
	struct transfer transfer;
	struct backup_set one;

	if (backup_set_open(&one, &path, 1)) {
		check.in = one.files[0];
		check.head = *backup_set_head(&one);
		check.head.settings =
			(struct manifest_settings){.are_known = false};
		transfer_begin(&transfer, NULL, "verify");
		transfer.total_bytes = backup_in_end(check.in)->bytes;
		backup_in_sum_all(check.in, &transfer);
		check.has_index =
			check.head.is_compact
				? check_spans(&check)
				: tar_in_names(check.in, check_name, &check);
		check.is_undamaged = check.has_index && judge(&check, &one);
		check.is_whole = check.is_undamaged && !check.lacks_files;
		transfer_fini(&transfer);
	}
	backup_set_free(&one);
	/* A file without a head needs no mark, and may be of another program.
	 */
	if (check.head.index != 0 && !check.lacks_files)
		backup_damage_note(path, check.is_whole);
	check.in = NULL;
	return check;
}

bool backup_file_is_whole(char *path)
{
	return check_file(path, NULL).is_whole;
}

bool backup_file_has_contents(char *path)
{
	const struct check check = check_file(path, NULL);

	return has_contents(&check);
}

static void say_whole(const struct check *check)
{
	const char *path = check->path;
	char when[BACKUP_WHEN_BYTES];

	result_print("whole", NULL, result_path("path", path),
		     result_uint("index", check->head.index),
		     result_int("time_ns", check->head.ts_ns),
		     result_uint("since_index", check->head.since),
		     result_bool("compact", check->head.is_compact),
		     result_uint("names", check->name_count),
		     result_uint("contents", check->content_count));
	result_advise("%s: whole: %s, %" PRIu64 " names, %" PRIu64 " %s\n",
		      path, backup_when(&check->head, when), check->name_count,
		      check->content_count,
		      check->head.is_compact ? "ranges of data" : "contents");
	if (check->head.since != 0)
		result_advise(
			"%s: incremental: a restore needs the backup at index "
			"%" PRIu64 " too\n",
			path, check->head.since);
}

/* --- chains --- */

struct checks {
	struct check *all; /* the named files, then their lost bases */
	size_t count;
	struct backup_losses losses;
};

static void add_check(struct checks *checks, char *path)
{
	checks->all = reallocarray(checks->all, checks->count + 1,
				   sizeof(*checks->all));
	CHECK(checks->all != NULL);
	struct check *check = &checks->all[checks->count++];

	*check = check_file(path, &checks->losses);
	if (check->is_whole)
		say_whole(check);
}

/* Unchanged backups of earlier releases would continue each other in a ring. */
static const struct check *base_of(const struct checks *checks,
				   const struct check *check)
{
	for (size_t i = 0; i < checks->count; i++) {
		const struct check *other = &checks->all[i];

		if (manifest_follows(&check->head, &other->head) &&
		    other != check &&
		    (check->head.follows_crc64 != 0 ||
		     !manifest_is_unchanged(&other->head)))
			return other;
	}
	return NULL;
}

static void add_lost_bases(struct checks *checks)
{
	for (size_t i = 0; i < checks->count; i++) {
		const struct check *check = &checks->all[i];
		char *lost = base_of(checks, check) == NULL
				     ? backup_find_lost_base(check->path,
							     &check->head)
				     : NULL;

		if (lost != NULL)
			add_check(checks, lost);
	}
}

/* The later part of a chain may be verified by itself, as after each backup. */
static bool follows_gap(const struct checks *checks, const struct check *first)
{
	for (size_t i = 0; i < checks->count; i++) {
		const struct manifest_head *other = &checks->all[i].head;

		if (other->index <= first->head.since &&
		    other->since < first->head.since &&
		    other->is_compact == first->head.is_compact &&
		    strcmp(other->cluster, first->head.cluster) == 0)
			return true;
	}
	return false;
}

static bool lacks_base(const struct checks *checks, const struct check *first,
		       enum backup_bases bases)
{
	if (first->head.since == 0)
		return false;
	if (bases == BACKUP_BASES_NAMED || follows_gap(checks, first))
		return true;
	if (bases == BACKUP_BASES_ANYWHERE || first->head.follows_crc64 == 0)
		return false;
	char *base = backup_find_base(first->path, &first->head);
	const bool is_absent = base == NULL;

	free(base);
	return is_absent;
}

/* The names of a compact backup are spread over its chain. */
static void name_losses(const struct check *last, size_t length, bool has_full)
{
	char **paths = calloc(length, sizeof(*paths));
	struct backup_set set;
	size_t i = length;

	CHECK(paths != NULL);
	for (const struct check *at = last; i > 0; at = at->base)
		paths[--i] = at->path;
	if (has_full || !last->head.is_compact
		    ? backup_set_open(&set, paths, length)
		    : backup_set_open_chain(&set, last->path))
		backup_losses_name(last->losses, &set);
	backup_set_free(&set);
	free(paths);
}

enum state { RESTORABLE, INCOMPLETE, DAMAGED, NO_BASE, STATES };

static enum state check_chain(const struct checks *checks,
			      const struct check *last, enum backup_bases bases)
{
	const struct check *first = last;
	bool may_lose = !has_contents(last), has_bases = true;
	bool has_damaged_base = false;
	size_t length = 1;

	for (; first->base != NULL && length < checks->count; length++) {
		first = first->base;
		may_lose |= first->damaged_count > 0;
		has_bases &= first->has_index;
		has_damaged_base |= !gives_all(first);
	}
	has_bases = has_bases && !lacks_base(checks, first, bases);
	if (!has_bases)
		backup_say("backup verify", last->path,
			   "its base is damaged or missing, so its chain has a "
			   "gap");
	if (may_lose && last->has_index)
		name_losses(last, length, first->head.since == 0);
	if (!gives_all(last))
		return DAMAGED;
	if (!has_bases || has_damaged_base)
		return NO_BASE;
	return last->lacks_files ? INCOMPLETE : RESTORABLE;
}

/* --- the summary of a directory --- */

struct summary {
	size_t counts[STATES];
	const struct check *newest; /* that is restorable; or NULL */
};

static void say_summary(const struct summary *summary, size_t count)
{
	static const char *const words[STATES] = {
		[INCOMPLETE] = "incomplete",
		[DAMAGED] = "damaged",
		[NO_BASE] = "with a damaged or missing base",
	};
	const size_t *counts = summary->counts;
	const char *newest = summary->newest ? summary->newest->path : NULL;

	result_print("summary", NULL, result_uint("backups", count),
		     result_uint("restorable", counts[RESTORABLE]),
		     result_uint("incomplete", counts[INCOMPLETE]),
		     result_uint("damaged", counts[DAMAGED]),
		     result_uint("no_base", counts[NO_BASE]),
		     result_text("newest_restorable", newest));
	result_advise("%zu backup%s: %zu restorable", count,
		      count == 1 ? "" : "s", counts[RESTORABLE]);
	for (enum state state = INCOMPLETE; state < STATES; state++)
		if (counts[state] > 0)
			result_advise(", %zu %s", counts[state], words[state]);
	if (newest != NULL)
		result_advise("; the newest restorable one is %s", newest);
	result_advise("\n");
}

/* The schedule has already failed for its incomplete backup. The directory is
 * not damaged by it. */
static bool passes(const struct check *check, enum state state,
		   enum backup_bases bases)
{
	if (!check->is_undamaged || check->has_bad_index_file)
		return false;
	return state == RESTORABLE ||
	       (state == INCOMPLETE && bases == BACKUP_BASES_NAMED &&
		backup_list_is_apart(check->path));
}

int backup_verify(char **paths, size_t count, enum backup_bases bases)
{
	struct checks checks = {.count = 0};
	struct summary summary = {.newest = NULL};
	bool ok = true;

	for (size_t i = 0; i < count; i++)
		add_check(&checks, paths[i]);
	if (count > 1)
		add_lost_bases(&checks);
	for (size_t i = 0; i < checks.count; i++)
		checks.all[i].base = base_of(&checks, &checks.all[i]);
	for (size_t i = 0; i < checks.count; i++) {
		const struct check *check = &checks.all[i];
		const enum state state = check_chain(&checks, check, bases);

		summary.counts[state]++;
		if (state == RESTORABLE && i < count &&
		    backup_aside_kind_of(check->path) != BACKUP_ASIDE_DRILL)
			summary.newest = check;
		ok &= passes(check, state, bases);
	}
	if (bases == BACKUP_BASES_NAMED)
		say_summary(&summary, checks.count);
	for (size_t i = count; i < checks.count; i++)
		free(checks.all[i].path);
	free(checks.all);
	backup_losses_free(&checks.losses);
	return ok ? CLI_OK : CLI_FAILED;
}
