/* Opens a full backup with its incremental ones, and checks that they belong
 * together. */
#include <dirent.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/inventory.h"
#include "client/cli/cli.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "client/cli/backup/tar_in.h"
#include "common/units.h"

const char *backup_when(const struct manifest_head *head,
			char text[BACKUP_WHEN_BYTES])
{
	time_t seconds = (time_t)(head->ts_ns / NS_PER_SEC);
	char date[32] = "?";
	struct tm tm;

	if (gmtime_r(&seconds, &tm) != NULL)
		strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%S UTC", &tm);
	snprintf(text, BACKUP_WHEN_BYTES, "index %" PRIu64 " of %s",
		 head->index, date);
	return text;
}

static bool insert(struct backup_set *set, size_t position, const char *path)
{
	struct backup_in *in = backup_in_open(path);
	struct manifest manifest;

	if (in == NULL || !tar_in_head(in, &manifest)) {
		backup_in_close(in);
		return false;
	}
	set->files = reallocarray(set->files, set->count + 1,
				  sizeof(struct backup_in *));
	set->manifests =
		reallocarray(set->manifests, set->count + 1, sizeof(manifest));
	CHECK(set->files != NULL);
	CHECK(set->manifests != NULL);
	for (size_t i = set->count++; i > position; i--) {
		set->files[i] = set->files[i - 1];
		set->manifests[i] = set->manifests[i - 1];
	}
	set->files[position] = in;
	set->manifests[position] = manifest;
	return true;
}

bool backup_set_open(struct backup_set *set, char **paths, size_t count)
{
	*set = (struct backup_set){.count = 0};
	for (size_t i = 0; i < count; i++)
		if (!insert(set, i, paths[i]))
			return false;
	return true;
}

void backup_set_free(struct backup_set *set)
{
	for (size_t i = 0; i < set->count; i++) {
		backup_in_close(set->files[i]);
		manifest_free(&set->manifests[i]);
	}
	free(set->files);
	free(set->manifests);
	scratch_free(set->map);
	*set = (struct backup_set){.count = 0};
}

static void say_wrong(const struct backup_set *set, size_t i,
		      const char *before)
{
	const struct manifest_head *head = &set->manifests[i].head;

	fprintf(stderr,
		"raftfs: %s: an incremental backup that continues the one at "
		"index %" PRIu64 " of cluster \"%s\"; %s\n",
		backup_in_path(set->files[i]), head->since, head->cluster,
		before);
}

bool backup_set_is_chain(const struct backup_set *set)
{
	char when[BACKUP_WHEN_BYTES];
	char before[BACKUP_WHEN_BYTES + 64];

	if (set->manifests[0].head.since != 0) {
		say_wrong(set, 0, "name that file before it");
		return false;
	}
	for (size_t i = 1; i < set->count; i++) {
		const struct manifest_head *head = &set->manifests[i].head;
		const struct manifest_head *last = &set->manifests[i - 1].head;

		if (manifest_follows(head, last))
			continue;
		snprintf(before, sizeof(before), "the file before it is %s%s",
			 head->since == last->index ? "another one, " : "",
			 backup_when(last, when));
		if (head->since == 0)
			fprintf(stderr,
				"raftfs: %s: a full backup; only the first "
				"file may be one\n",
				backup_in_path(set->files[i]));
		else
			say_wrong(set, i, before);
		return false;
	}
	return true;
}

/* The caller frees the path. NULL: there is none. */
static char *find_beside(const char *path, uint64_t crc64)
{
	char *real = realpath(path, NULL), *found = NULL;
	const char *dir = real != NULL ? dirname(real) : "";
	DIR *names = opendir(dir);
	const struct dirent *name;

	while (names != NULL && (name = readdir(names)) != NULL) {
		CHECK(asprintf(&found, "%s/%s", dir, name->d_name) > 0);
		if (backup_in_has_crc64(found, crc64))
			break;
		free(found);
		found = NULL;
	}
	if (names != NULL)
		closedir(names);
	free(real);
	return found;
}

bool backup_set_open_chain(struct backup_set *set, const char *path)
{
	*set = (struct backup_set){.count = 0};
	bool ok = insert(set, 0, path);

	while (ok && set->manifests[0].head.follows_crc64 != 0) {
		char *base =
			find_beside(path, set->manifests[0].head.follows_crc64);

		if (base == NULL)
			say_wrong(set, 0,
				  "that file must be in the same directory");
		ok = base != NULL && insert(set, 0, base);
		free(base);
	}
	return ok;
}

static bool load_records(const struct backup_set *set, size_t position)
{
	FILE *in = tar_in_open(set->files[position],
			       &set->manifests[position].head.inventory);
	const bool ok = in != NULL && inventory_load(set->map, in, position);

	if (in != NULL)
		fclose(in);
	if (!ok)
		backup_say(backup_in_path(set->files[position]),
			   "its inventory",
			   backup_set_head(set)->is_compact
				   ? "damaged; use an earlier backup"
				   : "damaged; shared data is not recognized");
	return ok;
}

static bool say_no_tree(const struct backup_set *set)
{
	if (!scratch_has_failed(set->map))
		backup_say(backup_in_path(set->files[set->count - 1]),
			   "its chain",
			   "does not give the tree that was saved");
	return false;
}

bool backup_set_load_inventory(struct backup_set *set)
{
	const struct manifest_head *head = backup_set_head(set);

	set->map = scratch_new();
	if (set->map == NULL)
		return false;
	/* A plain backup gives all its files without an inventory. */
	if (!head->is_compact) {
		(void)load_records(set, set->count - 1);
		return !scratch_has_failed(set->map);
	}
	for (size_t i = 0; i < set->count; i++)
		if (!load_records(set, i))
			return false;
	return inventory_checksum(set->map) == head->tree_crc64 ||
	       say_no_tree(set);
}

bool backup_set_walk(const struct backup_set *set, manifest_take *take,
		     void *ctx)
{
	const struct manifest_head *head = backup_set_head(set);

	if (!head->is_compact)
		return tar_in_names(set->files[set->count - 1], take, ctx);
	const enum rfs_err err =
		inventory_walk(set->map, head->index, take, ctx);

	return err == RFS_ERR_CORRUPT ? say_no_tree(set) : err == RFS_ERR_OK;
}

bool backup_head_of(char *path, struct manifest_head *head)
{
	struct backup_set one;
	const bool ok = backup_set_open(&one, &path, 1);

	if (ok) {
		*head = one.manifests[0].head;
		head->settings = (struct manifest_settings){.are_known = false};
	}
	backup_set_free(&one);
	return ok;
}
