/* Removes the names outside of one path from a manifest. */
#include "client/cli/backup/restore_part.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/scratch.h"
#include "common/check.h"

#define BATCH_BYTES (4 << 20) /* of text */

/* The path as a manifest has it, but "" for the root. The caller frees it. */
static char *normalize(const char *path)
{
	char *plain = calloc(1, strlen(path) + 1), *end = plain;

	CHECK(plain != NULL);
	for (size_t bytes; *path != '\0'; path += bytes) {
		path += strspn(path, "/");
		bytes = strcspn(path, "/");
		if (bytes == 0 || (bytes == 1 && *path == '.'))
			continue;
		if (end > plain)
			*end++ = '/';
		end = mempcpy(end, path, bytes);
	}
	return plain;
}

static bool is_inside(const struct manifest_entry *entry, const char *top)
{
	const size_t bytes = strlen(top);

	return strncmp(entry->path, top, bytes) == 0 &&
	       (entry->path[bytes] == '\0' || entry->path[bytes] == '/');
}

static int by_ino(const void *a, const void *b)
{
	const struct manifest_entry *left = a, *right = b;

	return (left->attr.ino > right->attr.ino) -
	       (left->attr.ino < right->attr.ino);
}

static void swap_all_but_paths(struct manifest_entry *a,
			       struct manifest_entry *b)
{
	const struct manifest_entry old_a = *a, old_b = *b;

	*a = old_b;
	a->path = old_a.path;
	*b = old_a;
	b->path = old_b.path;
}

static void keep_entry(void *entry)
{
	(void)entry;
}

/* Only the first name of a file has its attributes and content. */
static void move_first_names_inside(struct manifest *manifest, const char *top)
{
	void *outside = NULL;

	for (size_t i = 0; i < manifest->count; i++) {
		struct manifest_entry *entry = &manifest->entries[i];

		if (is_inside(entry, top)) {
			struct manifest_entry **first =
				tfind(entry, &outside, by_ino);

			if (first != NULL && !(*first)->again)
				swap_all_but_paths(entry, *first);
		} else if (!entry->again && entry->attr.nlink > 1 &&
			   !S_ISDIR(entry->attr.mode)) {
			CHECK(tsearch(entry, &outside, by_ino) != NULL);
		}
	}
	tdestroy(outside, keep_entry);
}

static void cut_settings(struct manifest_settings *settings)
{
	size_t count = 0;

	for (size_t i = 0; i < settings->quota_count; i++)
		if (settings->quotas[i].ino != 0)
			settings->quotas[count++] = settings->quotas[i];
	free(settings->clients);
	*settings = (struct manifest_settings){
		.are_known = settings->are_known,
		.quotas = settings->quotas,
		.quota_count = count,
		.knows_plans = true,
	};
}

static struct restore_part cut(struct manifest *manifest,
			       struct manifest_entry *named, const char *top)
{
	const struct restore_part part = {
		.ino = named->attr.ino, .is_file = !S_ISDIR(named->attr.mode)};
	const char *end = part.is_file ? strrchr(top, '/') : strchr(top, '\0');
	const size_t prefix_bytes = end != NULL ? (size_t)(end - top) + 1 : 0;
	size_t count = 1;

	move_first_names_inside(manifest, top);
	if (part.is_file)
		manifest->entries[0].attr.ino = 0;
	else
		swap_all_but_paths(&manifest->entries[0], named);
	for (size_t i = 1; i < manifest->count; i++) {
		struct manifest_entry *entry = &manifest->entries[i];
		const size_t bytes = strlen(entry->path);

		if (!is_inside(entry, top) || bytes < prefix_bytes) {
			manifest_entry_free(entry);
			continue;
		}
		memmove(entry->path, entry->path + prefix_bytes,
			bytes - prefix_bytes + 1);
		manifest->entries[count++] = *entry;
	}
	manifest->count = count;
	cut_settings(&manifest->head.settings);
	return part;
}

static enum rfs_err cut_at(struct manifest *manifest, const char *top,
			   struct restore_part *part)
{
	bool is_found = top[0] == '\0';

	if (is_found)
		*part = (struct restore_part){.ino = 0};
	for (size_t i = 1; !is_found && i < manifest->count; i++) {
		is_found = strcmp(manifest->entries[i].path, top) == 0;
		if (is_found)
			*part = cut(manifest, &manifest->entries[i], top);
	}
	return is_found ? RFS_ERR_OK : RFS_ERR_NOENT;
}

struct loading {
	struct manifest *kept;
	char *top;
	FILE *loose;
	uint64_t loose_count;
};

static bool sort_name(void *ctx, struct manifest_entry *entry)
{
	struct loading *loading = ctx;
	const size_t top_bytes = strlen(loading->top);
	struct manifest_entry below = *entry;

	if (entry->again || S_ISDIR(entry->attr.mode) ||
	    entry->attr.nlink > 1 || strcmp(entry->path, loading->top) == 0)
		return manifest_add(loading->kept, entry);
	if (top_bytes > 0 && !is_inside(entry, loading->top))
		return true;
	below.path += top_bytes + (top_bytes > 0);
	manifest_write(loading->loose, &below);
	loading->loose_count++;
	return true;
}

static bool load_names(struct backup_set *set, struct loading *loading)
{
	if (!backup_set_load_inventory(set) ||
	    !backup_set_walk(set, sort_name, loading))
		return false;
	if (fflush(loading->loose) == 0 && !ferror(loading->loose))
		return true;
	scratch_say(errno);
	return false;
}

enum rfs_err restore_part_load(struct backup_set *set, const char *path,
			       struct restore_part *part)
{
	struct loading loading = {.kept = &set->manifests[set->count - 1],
				  .loose = scratch_open_file()};

	if (loading.loose == NULL)
		return RFS_ERR_IO;
	loading.top = normalize(path);
	const enum rfs_err err =
		load_names(set, &loading)
			? cut_at(loading.kept, loading.top, part)
			: RFS_ERR_IO;

	free(loading.top);
	if (err != RFS_ERR_OK) {
		fclose(loading.loose);
		return err;
	}
	part->loose = loading.loose;
	part->loose_count = loading.loose_count;
	return RFS_ERR_OK;
}

enum rfs_err restore_part_read_batch(const struct restore_part *part,
				     uint64_t left_count,
				     struct manifest *batch)
{
	enum rfs_err err = RFS_ERR_OK;

	*batch = (struct manifest){.count = 0};
	if (left_count == part->loose_count &&
	    fseeko(part->loose, 0, SEEK_SET) != 0)
		return RFS_ERR_IO;
	const off_t end = ftello(part->loose) + BATCH_BYTES;

	while (err == RFS_ERR_OK && batch->count < left_count &&
	       ftello(part->loose) < end)
		err = manifest_read_name(part->loose, false, manifest_add,
					 batch);
	return err;
}
