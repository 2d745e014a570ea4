/* backup verify: checks an archive against its checksums and its manifest. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/cli/cli.h"
#include "client/cli/backup/tar_in.h"

static int by_place(const void *a, const void *b)
{
	uint64_t left = (*(const struct manifest_entry *const *)a)->at;
	uint64_t right = (*(const struct manifest_entry *const *)b)->at;

	return left < right ? -1 : left > right;
}

/* The contents that this backup stores, sorted by place. */
static size_t list_stored(const struct manifest *manifest,
			  const struct manifest_entry **stored)
{
	size_t count = 0;

	if (manifest_is_unchanged(&manifest->head))
		return 0;
	for (size_t i = 0; i < manifest->count; i++)
		if (manifest->entries[i].from == manifest->head.index)
			stored[count++] = &manifest->entries[i];
	qsort(stored, count, sizeof(struct manifest_entry *), by_place);
	return count;
}

static bool check(struct backup_in *in, const struct manifest *manifest,
		  size_t *content_count)
{
	const struct manifest_entry **stored =
		calloc(manifest->count, sizeof(struct manifest_entry *));
	bool whole = true;
	bool is_complete = true;

	if (stored == NULL) {
		cli_fail(backup_in_path(in), RFS_ERR_NOMEM);
		return false;
	}
	const size_t count = list_stored(manifest, stored);

	for (size_t i = 0; i < count; i++) {
		const char *fault = tar_in_content(in, stored[i], NULL, NULL);

		if (fault != NULL) {
			whole = false;
			backup_say(backup_in_path(in), stored[i]->path, fault);
		}
	}
	free(stored);
	for (size_t i = 0; i < manifest->count; i++) {
		if (manifest->entries[i].from != MANIFEST_NOT_SAVED)
			continue;
		is_complete = false;
		backup_say(backup_in_path(in), manifest->entries[i].path,
			   "not saved: the backup could not read it");
	}
	if (!whole)
		return false;
	if (!backup_in_is_sound(in)) {
		backup_say(backup_in_path(in), "between the contents",
			   "damaged; the content of every file is whole");
		return false;
	}
	*content_count = count;
	return is_complete;
}

bool backup_is_whole(struct backup_in *in, const struct manifest *manifest)
{
	size_t count;

	return check(in, manifest, &count);
}

static bool verify(struct backup_in *in, const struct manifest *manifest)
{
	char when[BACKUP_WHEN_BYTES];
	size_t count;

	if (!check(in, manifest, &count))
		return false;
	printf("%s: whole: %s, %zu names, %zu contents\n", backup_in_path(in),
	       backup_when(&manifest->head, when), manifest->count, count);
	if (manifest->head.since != 0)
		printf("%s: incremental: a restore needs the backup at index "
		       "%" PRIu64 " too\n",
		       backup_in_path(in), manifest->head.since);
	return true;
}

int backup_verify(char **paths, size_t count)
{
	int status = CLI_OK;

	for (size_t i = 0; i < count; i++) {
		struct backup_set one;

		if (!backup_set_open(&one, &paths[i], 1) ||
		    !verify(one.files[0], &one.manifests[0]))
			status = CLI_FAILED;
		backup_set_free(&one);
	}
	return status;
}

bool backup_file_is_whole(char *path)
{
	struct backup_set one;
	const bool ok = backup_set_open(&one, &path, 1) &&
			backup_is_whole(one.files[0], &one.manifests[0]);

	backup_set_free(&one);
	return ok;
}
