/* Walks the trees of backups, newest first, and prints the files that match. */
#include "client/cli/backup/backup_search.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_below.h"
#include "client/cli/backup/backup_list.h"
#include "client/cli/backup/content_hash.h"
#include "client/cli/backup/scratch.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "common/output/show.h"

/* The tables. A path is too long for a key, so its hash stands for it. */
#define NEWEST 'n' /* path: its version in the newest backup */
#define SHOWN  's' /* path: the version that was printed last */
#define LINKED 'l' /* inode: its version, for its other names */

#define ROW "%-10s  %5s  %-19.19s  %-7s  "

struct version {
	uint64_t ino;
	uint64_t bytes;
	int64_t mtime_ns;
	uint32_t mode;
	uint32_t is_saved;
};

struct search {
	char *pattern;
	struct json *json; /* NULL: a table */
	struct scratch *map;
	const struct backup_list_item *item;
	bool is_newest;
	int name_width;
	uint64_t row_count;
};

/* A directory that matches includes all below it. */
static bool begins_with(const char *pattern, const char *path)
{
	const int flags = FNM_PATHNAME | FNM_LEADING_DIR | FNM_CASEFOLD;
	const size_t bytes = strlen(pattern);

	return fnmatch(pattern, path, flags) == 0 ||
	       (strncmp(pattern, path, bytes) == 0 &&
		(path[bytes] == '/' || path[bytes] == '\0'));
}

static bool matches(const char *pattern, const char *path)
{
	if (pattern == NULL || pattern[0] == '/' || pattern[0] == '\0')
		return pattern == NULL || begins_with(pattern, path);
	for (; path != NULL; path = strchr(path + 1, '/'))
		if (begins_with(pattern, path + 1))
			return true;
	return false;
}

static bool recall(const struct search *search, const struct scratch_key *key,
		   struct version *version)
{
	struct scratch_record record = {.key = *key};
	const bool is_found = scratch_get(search->map, &record);

	if (is_found)
		memcpy(version, record.value, sizeof(*version));
	free(record.value);
	return is_found;
}

static struct version version_of(const struct search *search,
				 const struct manifest_entry *entry)
{
	const struct raftfs_attr *attr = &entry->attr;
	const struct scratch_key key = scratch_key_of(LINKED, attr->ino);
	struct version version = {attr->ino, attr->size, attr->mtime_ns,
				  attr->mode,
				  entry->from != MANIFEST_NOT_SAVED};

	if (entry->again)
		recall(search, &key, &version);
	else if (attr->nlink > 1 && !S_ISDIR(attr->mode))
		scratch_put(search->map, &key, &version, sizeof(version));
	return version;
}

static bool is_same(const struct version *a, const struct version *b)
{
	return (S_ISDIR(a->mode) && S_ISDIR(b->mode)) ||
	       memcmp(a, b, sizeof(*a)) == 0;
}

static void print_json(const struct search *search, const char *path,
		       const struct version *version, const char *state)
{
	struct json *json = search->json;

	json_open(json, NULL, '{');
	json_text(json, "path", path);
	json_text(json, "type", show_type(version->mode));
	json_uint(json, "bytes", version->bytes);
	json_int(json, "mtime_ns", version->mtime_ns);
	json_text(json, "state", state);
	json_text(json, "backup", search->item->path);
	json_int(json, "backup_time_ns", search->item->head.ts_ns);
	json_close(json, '}');
}

static void print_row(const struct search *search, const char *path,
		      const struct version *version, const char *state)
{
	char mode[SHOW_MODE_BYTES], size[SHOW_SIZE_BYTES],
		when[SHOW_TIME_BYTES];
	const char *name = search->item->name;

	if (search->row_count == 0)
		printf(ROW "%-*s  PATH\n", "MODE", "SIZE", "MODIFIED", "STATE",
		       search->name_width, "BACKUP");
	printf(ROW, show_mode(version->mode, mode),
	       show_size(version->bytes, true, size),
	       show_time(version->mtime_ns, when), state);
	quote_print(stdout, name);
	printf("%*s  ", search->name_width - (int)strlen(name), "");
	quote_print(stdout, path);
	putchar('\n');
}

static void show(struct search *search, const char *path,
		 const struct version *version)
{
	struct scratch_key key = {1 + MANIFEST_HASH_BYTES, {NEWEST}};
	const char *state = "current";
	struct version other;

	content_hash_of(path, strlen(path), key.data + 1);
	if (search->is_newest)
		scratch_put(search->map, &key, version, sizeof(*version));
	else if (!recall(search, &key, &other))
		state = "deleted";
	else if (!is_same(version, &other))
		state = "older";
	key.data[0] = SHOWN;
	if (search->pattern == NULL && recall(search, &key, &other) &&
	    is_same(version, &other))
		return;
	scratch_put(search->map, &key, version, sizeof(*version));
	(search->json != NULL ? print_json : print_row)(
		search, path, version, version->is_saved ? state : "unsaved");
	search->row_count++;
}

static bool take_name(void *ctx, struct manifest_entry *entry)
{
	struct search *search = ctx;
	const struct version version = version_of(search, entry);
	char *path;

	CHECK(asprintf(&path, "/%s", entry->path) > 0);
	if (strcmp(entry->path, ".") != 0 && matches(search->pattern, path))
		show(search, path, &version);
	free(path);
	return !scratch_has_failed(search->map) && !ferror(stdout);
}

/* A plain backup lists all names by itself. */
static bool walk(struct search *search)
{
	const struct backup_list_item *item = search->item;
	struct backup_set set;
	size_t count;
	char **chain = backup_list_chain(item, &count);
	bool ok;

	if (!item->head.is_compact)
		ok = backup_set_open(&set, &chain[count - 1], 1);
	else
		ok = (backup_list_has_heads(item)
			      ? backup_set_open(&set, chain, count)
			      : backup_set_open_chain(&set, item->path)) &&
		     backup_set_load_inventory(&set);
	ok = ok && backup_set_walk(&set, take_name, search);
	backup_set_free(&set);
	free(chain);
	return ok;
}

static bool walk_all(struct search *search, const struct backup_list *list)
{
	bool ok = true;

	for (size_t i = 0; i < list->count; i++)
		search->name_width = MAX(search->name_width,
					 (int)strlen(list->items[i].name));
	for (size_t i = list->count; i-- > 0;) {
		search->item = &list->items[i];
		if (search->item->head.index != 0 && walk(search))
			search->is_newest = false;
		else
			ok = false;
	}
	return ok;
}

int backup_search(const struct cli *cli, char *const *paths, size_t count,
		  const char *pattern)
{
	struct search search = {.map = scratch_new(),
				.is_newest = true,
				.name_width = (int)strlen("BACKUP")};
	struct backup_list list;
	struct json json;
	bool ok = backup_list_read(&list, paths, count,
				   BACKUP_LIST_WITH_INCOMPLETE) &&
		  search.map != NULL;

	if (ok)
		(void)backup_below_is_newer(&list, INT64_MAX); /* a hint */
	if (pattern != NULL) {
		pattern += strncmp(pattern, "./", 2) == 0 ? 2 : 0;
		const size_t bytes = strlen(pattern);

		search.pattern =
			strndup(pattern, bytes - (bytes > 0 &&
						  pattern[bytes - 1] == '/'));
		CHECK(search.pattern != NULL);
	}
	if (ok && cli->json) {
		search.json = &json;
		json_init(&json, stdout);
		json_open(&json, NULL, '[');
	}
	ok = ok && walk_all(&search, &list);
	if (search.json != NULL)
		json_close(&json, ']');
	if (ok && list.count == 0) {
		backup_say("backup list", paths[0], "it has no backups");
		ok = false;
	} else if (ok && pattern != NULL && search.row_count == 0) {
		backup_say("backup list", pattern,
			   "no file matches; for a part of a name, write "
			   "'*PART*'");
		ok = false;
	}
	free(search.pattern);
	scratch_free(search.map);
	backup_list_free(&list);
	return ok ? CLI_OK : CLI_FAILED;
}
