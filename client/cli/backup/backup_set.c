/* Opens a full backup with its incremental ones, and checks that they belong
 * together. */
#include <dirent.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_index.h"
#include "client/cli/backup/inventory.h"
#include "common/check.h"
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

static void insert_open(struct backup_set *set, size_t position,
			struct backup_in *in, const struct manifest *manifest)
{
	set->files = reallocarray(set->files, set->count + 1,
				  sizeof(struct backup_in *));
	set->manifests =
		reallocarray(set->manifests, set->count + 1, sizeof(*manifest));
	CHECK(set->files != NULL);
	CHECK(set->manifests != NULL);
	for (size_t i = set->count++; i > position; i--) {
		set->files[i] = set->files[i - 1];
		set->manifests[i] = set->manifests[i - 1];
	}
	set->files[position] = in;
	set->manifests[position] = *manifest;
}

static bool insert(struct backup_set *set, size_t position, const char *path)
{
	struct backup_in *in = backup_in_open(path);
	struct manifest manifest;

	if (in == NULL || !tar_in_head(in, &manifest)) {
		backup_in_close(in);
		return false;
	}
	insert_open(set, position, in, &manifest);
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

/* With by_index, only the archives that index files name are tried. */
static char *find_in(const char *dir, uint64_t crc64, bool by_index)
{
	DIR *names = opendir(dir);
	const struct dirent *name;
	char *found = NULL;

	while (names != NULL && (name = readdir(names)) != NULL) {
		char *archive = backup_index_archive(name->d_name);
		const bool is_tried = by_index == (archive != NULL);

		CHECK(asprintf(&found, "%s/%s", dir,
			       archive != NULL ? archive : name->d_name) > 0);
		free(archive);
		if (is_tried && backup_in_has_crc64(found, crc64))
			break;
		free(found);
		found = NULL;
	}
	if (names != NULL)
		closedir(names);
	return found;
}

/* An archive that was renamed has left its index file behind. */
char *backup_find_base(const char *path, const struct manifest_head *head)
{
	struct stat file;

	if (head->follows_crc64 == 0)
		return NULL;
	char *real = lstat(path, &file) == 0 && S_ISLNK(file.st_mode)
			     ? realpath(path, NULL)
			     : strdup(path);
	const char *dir = real != NULL ? dirname(real) : "";
	char *found = find_in(dir, head->follows_crc64, false);

	if (found == NULL)
		found = find_in(dir, head->follows_crc64, true);
	free(real);
	return found;
}

char *backup_find_lost_base(const char *path, const struct manifest_head *head)
{
	char *base = backup_find_base(path, head);

	if (base == NULL || access(base, F_OK) != 0)
		return base;
	free(base);
	return NULL;
}

static void insert_lost_bases(struct backup_set *set, size_t position)
{
	for (bool goes_on = true; goes_on;) {
		const struct manifest_head *head =
			&set->manifests[position].head;

		if (position > 0 &&
		    manifest_follows(head, &set->manifests[position - 1].head))
			return;
		char *base = backup_find_lost_base(
			backup_in_path(set->files[position]), head);

		goes_on = base != NULL && insert(set, position, base);
		free(base);
	}
}

/* The last manifest of a plain chain has the place and hash of each content. So
 * an earlier file needs no index, and gets its head from its neighbours. */
static bool append_bare(struct backup_set *set, char **paths)
{
	struct manifest bare = {.count = 0};
	struct manifest_head *head = &bare.head;

	if (!backup_head_of(paths[1], head) || head->is_compact ||
	    head->since == 0)
		return false;
	struct backup_in *in = backup_in_open_bare(paths[0]);

	if (in == NULL)
		return false;
	head->index = head->since;
	head->file_crc64 = head->follows_crc64;
	head->since = set->count > 0 ? backup_set_head(set)->index : 0;
	head->follows_crc64 = 0;
	insert_open(set, set->count, in, &bare);
	return true;
}

bool backup_set_open_damaged(struct backup_set *set, char **paths, size_t count)
{
	*set = (struct backup_set){.count = 0};
	for (size_t i = 0; i < count; i++) {
		if (!insert(set, set->count, paths[i]) &&
		    (i + 1 == count || !append_bare(set, paths + i)))
			return false;
		if (count > 1)
			insert_lost_bases(set, set->count - 1);
	}
	return true;
}

bool backup_set_say_damage(const struct backup_set *set)
{
	bool has_damage = false;

	for (size_t i = 0; i < set->count; i++) {
		const char *damage = backup_in_damage(set->files[i]);

		if (damage == NULL)
			continue;
		backup_say(backup_in_path(set->files[i]), "damaged", damage);
		backup_damage_note(backup_in_path(set->files[i]), false);
		has_damage = true;
	}
	return has_damage;
}

bool backup_set_open_chain(struct backup_set *set, const char *path)
{
	*set = (struct backup_set){.count = 0};
	bool ok = insert(set, 0, path);

	while (ok && set->manifests[0].head.follows_crc64 != 0) {
		char *base = backup_find_base(path, &set->manifests[0].head);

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

static int is_scheduled(const struct dirent *file)
{
	return fnmatch("[0-9]*Z-????.tar", file->d_name, 0) == 0;
}

static void add_other(struct backup_set *others, const struct backup_set *chain,
		      const char *path)
{
	struct inventory_span span;

	if (!insert(others, others->count, path))
		return;
	const struct manifest_head *head = backup_set_head(others);

	for (size_t i = 0; i < chain->count; i++)
		if (chain->manifests[i].head.file_crc64 == head->file_crc64)
			return;
	FILE *records =
		tar_in_open(others->files[others->count - 1], &head->inventory);

	if (records == NULL)
		return;
	if (others->map == NULL)
		others->map = scratch_new();
	while (others->map != NULL && inventory_read_span(records, &span)) {
		span.file = others->count - 1;
		inventory_add_span(others->map, INVENTORY_STORED, &span);
	}
	fclose(records);
}

/* In a sticky directory, other users could add a file with forged data. */
void backup_set_open_others(struct backup_set *others,
			    const struct backup_set *chain)
{
	char *last = strdup(backup_in_path(chain->files[chain->count - 1]));
	struct dirent **names = NULL;
	struct stat attr;
	char *path;

	CHECK(last != NULL);
	const char *dir = dirname(last);
	const int count =
		stat(dir, &attr) == 0
			? scandir(dir, &names, is_scheduled, alphasort)
			: 0;

	*others = (struct backup_set){.count = 0};
	for (int i = 0; i < count; i++) {
		struct stat file;

		CHECK(asprintf(&path, "%s/%s", dir, names[i]->d_name) > 0);
		if (lstat(path, &file) == 0 &&
		    (!(attr.st_mode & S_ISVTX) || file.st_uid == attr.st_uid ||
		     file.st_uid == geteuid()))
			add_other(others, chain, path);
		free(path);
		free(names[i]);
	}
	free(names);
	free(last);
}

bool backup_file_has_index(char *path)
{
	struct backup_set one;
	bool ok = backup_set_open(&one, &path, 1);

	if (ok && backup_set_head(&one)->is_compact) {
		FILE *records = tar_in_open(one.files[0],
					    &backup_set_head(&one)->inventory);

		ok = records != NULL;
		if (ok)
			fclose(records);
		else
			backup_say(path, "its inventory",
				   "damaged, and no copy is found");
	}
	backup_set_free(&one);
	return ok;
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
