/* backup verify: checks an archive against its checksums and its manifest. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup_content.h"
#include "client/cli/copy/transfer.h"
#include "common/check.h"

struct check {
	struct backup_in *in;
	const struct manifest_head *head;
	uint64_t name_count;
	uint64_t content_count;
	bool is_damaged;
	bool lacks_files;
	bool has_contents; /* of all files */
};

static bool check_name(void *ctx, struct manifest_entry *entry)
{
	struct check *check = ctx;
	const char *fault = NULL;

	check->name_count++;
	if (entry->from == MANIFEST_NOT_SAVED) {
		check->lacks_files = true;
		fault = "not saved: the backup could not read it";
	} else if (entry->from == check->head->index &&
		   !manifest_is_unchanged(check->head)) {
		check->content_count++;
		fault = tar_in_content(check->in, entry, NULL, NULL);
		check->is_damaged |= fault != NULL;
	}
	if (fault != NULL)
		backup_say(backup_in_path(check->in), entry->path, fault);
	return true;
}

static void say_count(const struct check *check, uint64_t count,
		      const char *what)
{
	if (count > 0)
		fprintf(stderr,
			"raftfs: %s: %s: %" PRIu64
			"; this names the files: raftfs backup export %s "
			"/dev/null\n",
			backup_in_path(check->in), what, count,
			backup_in_path(check->in));
}

/* The names of the files may be in other backups of the chain. */
static bool check_spans(struct check *check)
{
	FILE *records = tar_in_open(check->in, &check->head->inventory);
	struct inventory_span span;
	uint64_t damaged_count = 0;

	if (records == NULL) {
		backup_say(backup_in_path(check->in), "its inventory",
			   "damaged");
		return false;
	}
	uint8_t *data = malloc(RAFTFS_WINDOW_BYTES);

	CHECK(data != NULL);
	for (; inventory_read_span(records, &span); check->content_count++)
		damaged_count +=
			!backup_content_read_span(check->in, &span, data);
	free(data);
	fclose(records);
	say_count(check, damaged_count, "ranges with damaged content");
	say_count(check, check->head->unsaved_count,
		  "unreadable files that were not saved");
	check->name_count = check->head->name_count;
	check->lacks_files = check->head->unsaved_count > 0;
	return damaged_count == 0;
}

static bool is_whole(const struct backup_set *one, struct check *check)
{
	struct backup_in *in = one->files[0];
	struct transfer transfer;

	*check = (struct check){.in = in, .head = backup_set_head(one)};
	transfer_begin(&transfer, NULL, "verify");
	transfer.total_bytes = backup_in_end(in)->bytes;
	backup_in_sum_all(in, &transfer);
	bool ok = check->head->is_compact
			  ? check_spans(check)
			  : tar_in_names(in, check_name, check) &&
				    !check->is_damaged;

	check->has_contents = ok && !check->lacks_files;
	if (ok && !backup_in_is_sound(in)) {
		backup_say(backup_in_path(in), "between the contents",
			   "damaged; the content of every file is whole");
		ok = false;
	}
	backup_in_sum_all(in, NULL);
	transfer_fini(&transfer);
	return ok && !check->lacks_files;
}

static void say_whole(const struct check *check)
{
	const char *path = backup_in_path(check->in);
	char when[BACKUP_WHEN_BYTES];

	result_print("whole", NULL, result_path("path", path),
		     result_uint("index", check->head->index),
		     result_int("time_ns", check->head->ts_ns),
		     result_uint("since_index", check->head->since),
		     result_bool("compact", check->head->is_compact),
		     result_uint("names", check->name_count),
		     result_uint("contents", check->content_count));
	result_advise("%s: whole: %s, %" PRIu64 " names, %" PRIu64 " %s\n",
		      path, backup_when(check->head, when), check->name_count,
		      check->content_count,
		      check->head->is_compact ? "ranges of data" : "contents");
	if (check->head->since != 0)
		result_advise(
			"%s: incremental: a restore needs the backup at index "
			"%" PRIu64 " too\n",
			path, check->head->since);
}

int backup_verify(char **paths, size_t count)
{
	int status = CLI_OK;

	for (size_t i = 0; i < count; i++) {
		struct backup_set one;
		struct check check;

		if (backup_set_open(&one, &paths[i], 1) &&
		    is_whole(&one, &check))
			say_whole(&check);
		else
			status = CLI_FAILED;
		backup_set_free(&one);
	}
	return status;
}

static bool check_file(char *path, struct check *check)
{
	struct backup_set one;
	const bool ok =
		backup_set_open(&one, &path, 1) && is_whole(&one, check);

	backup_set_free(&one);
	return ok;
}

bool backup_file_is_whole(char *path)
{
	struct check check;

	return check_file(path, &check);
}

bool backup_file_has_contents(char *path)
{
	struct check check = {.has_contents = false};

	return check_file(path, &check) || check.has_contents;
}
