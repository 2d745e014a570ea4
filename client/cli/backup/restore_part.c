/* Finds the named paths in a backup, and sets its loose files aside. */
#include "client/cli/backup/restore_part.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/restore_target.h"
#include "client/cli/backup/scratch.h"
#include "common/check.h"
#include "common/prng.h"

#define BATCH_BYTES (4 << 20) /* of text */
#define ROOT	    "."

/* --- paths --- */

/* The path as a manifest has it. The caller frees it. */
static char *normalize(const char *path)
{
	char *plain = calloc(1, strlen(path) + sizeof(ROOT)), *end = plain;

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
	if (end == plain)
		memcpy(plain, ROOT, sizeof(ROOT));
	return plain;
}

/* Make a path that of its directory. False: it is the root. */
static bool go_up(char *text)
{
	char *slash = strrchr(text, '/');

	if (strcmp(text, ROOT) == 0)
		return false;
	if (slash != NULL)
		*slash = '\0';
	else
		memcpy(text, ROOT, sizeof(ROOT));
	return true;
}

static int by_text(const void *a, const void *b)
{
	const struct restore_path *left = a, *right = b;

	return strcmp(left->text, right->text);
}

static struct restore_path *find(const struct restore_part *part,
				 const char *text)
{
	const struct restore_path key = {.text = (char *)text};

	return bsearch(&key, part->paths, part->path_count, sizeof(key),
		       by_text);
}

const struct restore_path *restore_part_find(const struct restore_part *part,
					     const char *text)
{
	return find(part, text);
}

static void add_with_dirs(struct restore_part *part, const char *given)
{
	char *text = normalize(given);
	size_t room = part->path_count + 2;
	bool is_named = true;

	for (const char *at = text; *at != '\0'; at++)
		room += *at == '/';
	part->paths = reallocarray(part->paths, room, sizeof(*part->paths));
	CHECK(part->paths != NULL);
	do {
		const struct restore_path path = {.text = strdup(text),
						  .is_named = is_named};

		CHECK(path.text != NULL);
		part->paths[part->path_count++] = path;
		is_named = false;
	} while (go_up(text));
	free(text);
}

static void list_paths(struct restore_part *part)
{
	const struct restore_order *order = part->order;
	size_t count = 1;

	if (order->only_count == 0)
		add_with_dirs(part, ROOT);
	for (size_t i = 0; i < order->only_count; i++)
		add_with_dirs(part, order->only[i]);
	qsort(part->paths, part->path_count, sizeof(*part->paths), by_text);
	for (size_t i = 1; i < part->path_count; i++) {
		struct restore_path *last = &part->paths[count - 1];

		if (by_text(last, &part->paths[i]) != 0) {
			part->paths[count++] = part->paths[i];
			continue;
		}
		last->is_named |= part->paths[i].is_named;
		free(part->paths[i].text);
	}
	part->path_count = count;
}

/* Is it, or a directory above it, named? */
static bool is_covered(const struct restore_part *part, const char *path)
{
	char *text = strdup(path);
	const struct restore_path *found;
	bool is_named;

	CHECK(text != NULL);
	do {
		found = find(part, text);
		is_named = found != NULL && found->is_named;
	} while (!is_named && go_up(text));
	free(text);
	return is_named;
}

/* A sum, so that the order of the options does not matter. */
static void add_to_keys(struct restore_part *part,
			const struct restore_path *path)
{
	char *text = strdup(path->text);
	struct prng mixer;

	CHECK(text != NULL);
	prng_seed(&mixer, path->ino);
	const uint64_t key = prng_next(&mixer);

	while (go_up(text))
		find(part, text)->below_key += key;
	free(text);
}

/* False: the backup has none of the paths. */
static bool sum_up_paths(struct restore_part *part, const char *backup)
{
	bool has_any = false;

	for (size_t i = 0; i < part->path_count; i++) {
		const struct restore_path *path = &part->paths[i];

		has_any |= path->is_found;
		if (path->is_found) {
			add_to_keys(part, path);
		} else if (path->is_named) {
			backup_say(
				backup, path->text,
				"not in this backup; --at chooses an earlier "
				"one, see: raftfs backup list");
			part->lacks_some = true;
		}
	}
	return has_any;
}

/* With several paths, names could collide if they lost their directories. */
static void find_base(struct restore_part *part)
{
	const struct restore_order *order = part->order;
	const bool is_single = order->into != NULL && order->only_count == 1;
	char *text = normalize(is_single ? order->only[0] : ROOT);

	part->moved = find(part, text);
	if (!part->moved->is_dir)
		go_up(text);
	part->base = find(part, text);
	free(text);
}

/* --- names --- */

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

struct loading {
	struct restore_part *part;
	struct manifest *kept;
	bool wants_all;
};

/* Only the first name of a file has them. */
static const struct raftfs_attr *attr_of(const struct manifest *kept,
					 const struct manifest_entry *entry)
{
	for (size_t i = 0; entry->again && i < kept->count; i++)
		if (kept->entries[i].attr.ino == entry->attr.ino)
			return &kept->entries[i].attr;
	return &entry->attr;
}

static bool sort_name(void *ctx, struct manifest_entry *entry)
{
	const struct loading *loading = ctx;
	struct restore_part *part = loading->part;
	struct restore_path *path = find(part, entry->path);

	if (path != NULL) {
		const struct raftfs_attr *attr = attr_of(loading->kept, entry);

		path->uid = attr->uid;
		path->mode = attr->mode;
		path->is_found = path->is_named;
		path->is_dir = S_ISDIR(entry->attr.mode);
		path->ino = entry->attr.ino;
	}
	if (entry->xattr_count > 0 &&
	    (path != NULL || is_covered(part, entry->path)))
		part->lacks_some |= restore_target_say_saved_unfinished(
			entry, part->order->backups);
	if (entry->again || S_ISDIR(entry->attr.mode) || entry->attr.nlink > 1)
		return manifest_add(loading->kept, entry);
	if (loading->wants_all || is_covered(part, entry->path)) {
		manifest_write(part->loose, entry);
		part->loose_count++;
	}
	return true;
}

static bool load_names(struct backup_set *set, struct loading *loading)
{
	FILE *loose = loading->part->loose;

	if (!backup_set_load_inventory(set) ||
	    !backup_set_walk(set, sort_name, loading))
		return false;
	if (fflush(loose) == 0 && !ferror(loose))
		return true;
	scratch_say(errno);
	return false;
}

bool restore_part_load(struct backup_set *set,
		       const struct restore_order *order,
		       struct restore_part *part)
{
	const size_t last = set->count - 1;

	*part = (struct restore_part){.order = order,
				      .loose = scratch_open_file()};
	list_paths(part);
	struct loading loading = {.part = part,
				  .kept = &set->manifests[last],
				  .wants_all = is_covered(part, ROOT)};

	if (part->loose == NULL || !load_names(set, &loading) ||
	    !sum_up_paths(part, backup_in_path(set->files[last])))
		return false;
	find_base(part);
	part->is_whole = loading.wants_all && !order->adds_missing;
	if (!part->is_whole)
		cut_settings(&loading.kept->head.settings);
	return true;
}

void restore_part_free(struct restore_part *part)
{
	for (size_t i = 0; i < part->path_count; i++)
		free(part->paths[i].text);
	free(part->paths);
	if (part->loose != NULL)
		fclose(part->loose);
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
