/* Finds backups, puts them in order, links each to its base, and prints them.
 */
#include "client/cli/backup/backup_list.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_index.h"
#include "client/cli/backup/backup_packed.h"
#include "client/cli/backup/backup_stream.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "common/units.h"

/* --- files --- */

static void parse_name(struct backup_list_item *item)
{
	const size_t digits = strspn(item->name, "0123456789");
	struct tm tm = {0};
	const char *kind =
		strptime(item->name + digits, "-%Y%m%dT%H%M%SZ-", &tm);

	if (digits > 9 || kind == NULL ||
	    (strcmp(kind, "full.tar") != 0 && strcmp(kind, "incr.tar") != 0))
		return;
	item->number = digits > 0 ? strtoul(item->name, NULL, 10) : 0;
	item->named_sec = timegm(&tm);
	item->is_full = kind[0] == 'f';
}

bool backup_list_is_scheduled(const char *path)
{
	struct backup_list_item item = {.name = basename(path)};

	parse_name(&item);
	return item.number != 0;
}

static void read_head(struct backup_list_item *item)
{
	struct stat file = {.st_size = 0};

	if (stat(backup_stream_path(item->path), &file) == 0)
		item->bytes = (uint64_t)file.st_size;
	item->is_touched = file.st_mtim.tv_sec != item->named_sec ||
			   file.st_mtim.tv_nsec != 0;
	if (backup_head_of(item->path, &item->head)) {
		item->is_full = item->head.since == 0;
		if (item->head.is_damaged)
			item->state = BACKUP_LIST_DAMAGED;
		return;
	}
	const int64_t sec = item->number ? item->named_sec : file.st_mtime;

	item->state = BACKUP_LIST_DAMAGED;
	item->head.ts_ns =
		MIN(MAX(sec, 0), INT64_MAX / NS_PER_SEC) * NS_PER_SEC;
	item->head.stamp_ns = item->head.ts_ns;
}

static void add_file(struct backup_list *list, const char *path,
		     enum backup_list_scope scope)
{
	const char *name = basename(path);

	if (strcmp(name, BACKUP_LIST_INCOMPLETE) == 0 &&
	    list->incomplete == NULL) {
		list->incomplete = strdup(path);
		CHECK(list->incomplete != NULL);
	}
	if (strcmp(name, BACKUP_LIST_NEXT) == 0 ||
	    (scope != BACKUP_LIST_WITH_INCOMPLETE &&
	     backup_list_is_apart(name)) ||
	    (scope == BACKUP_LIST_SCHEDULED && !backup_list_is_scheduled(name)))
		return;
	struct backup_list_item *items =
		reallocarray(list->items, list->count + 1, sizeof(*items));

	CHECK(items != NULL);
	list->items = items;
	struct backup_list_item *item = &items[list->count++];

	*item = (struct backup_list_item){.path = strdup(path)};
	CHECK(item->path != NULL);
	item->name = basename(item->path);
	parse_name(item);
	read_head(item);
}

static int is_archive(const struct dirent *file)
{
	return fnmatch("*.tar", file->d_name, FNM_PERIOD) == 0;
}

static int is_trace(const struct dirent *file)
{
	return fnmatch("*.tar.*", file->d_name, 0) == 0;
}

/* Users remove their own backups, and the oldest ones of a schedule. */
static bool is_missed(const struct backup_list *list, size_t start,
		      const char *path, enum backup_list_scope scope)
{
	struct backup_list_item absent = {.name = basename(path)};
	bool has_older = false;

	parse_name(&absent);
	for (size_t i = start; i < list->count; i++) {
		if (list->items[i].number == absent.number)
			return false;
		has_older |= list->items[i].number != 0 &&
			     list->items[i].number < absent.number;
	}
	return has_older || list->count == start ||
	       scope == BACKUP_LIST_SCHEDULED;
}

/* Only its index file tells a backup from another program's archive. */
static void note_packed(struct backup_list *list, const char *path)
{
	char *index = backup_index_path(path);
	struct stat file;

	if (stat(index, &file) == 0)
		list->packed_ns =
			MAX(list->packed_ns, units_from_timespec(file.st_mtim));
	free(index);
}

/* A restore must not give an older state without a word. */
static void say_absent(struct backup_list *list, char *path)
{
	struct manifest_head head;

	if (backup_packed_say(path)) {
		note_packed(list, path);
		return;
	}
	if (fnmatch("*.tar", path, 0) != 0 || !backup_head_of(path, &head))
		return;
	for (size_t i = 0; i < list->count; i++)
		if (list->items[i].head.stamp_ns >= head.stamp_ns)
			return;
	backup_say("warning", path,
		   "this newer backup is missing, and is left out; \"backup "
		   "verify\" with its name shows what is lost");
}

/* An index file or a compressed file shows that an archive is absent. The items
 * of this directory begin at `start`. */
static void add_absent(struct backup_list *list, size_t start, const char *dir,
		       enum backup_list_scope scope)
{
	struct dirent **files = NULL;
	const int count = scandir(dir, &files, is_trace, alphasort);

	for (int i = 0; i < count; i++) {
		char *indexed = backup_index_archive(files[i]->d_name), *path;

		*strrchr(files[i]->d_name, '.') = '\0';
		CHECK(asprintf(&path, "%s%s%s", dir,
			       *basename(dir) != '\0' ? "/" : "",
			       indexed != NULL ? indexed : files[i]->d_name) >
		      0);
		const bool is_packed = backup_packed_state(path) != NULL;

		if (access(path, F_OK) != 0 && is_packed == (indexed == NULL)) {
			if (backup_list_is_scheduled(path) &&
			    is_missed(list, start, path, scope))
				add_file(list, path, scope);
			else if (scope != BACKUP_LIST_SCHEDULED)
				say_absent(list, path);
		}
		free(path);
		free(indexed);
		free(files[i]);
	}
	free(files);
}

static void add_lost_bases(struct backup_list *list,
			   enum backup_list_scope scope)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct backup_list_item *item = &list->items[i];
		bool has_base = false;

		for (size_t k = 0; k < list->count && !has_base; k++)
			has_base = list->items[k].head.file_crc64 ==
				   item->head.follows_crc64;
		char *lost = has_base ? NULL
				      : backup_find_lost_base(item->path,
							      &item->head);

		if (lost != NULL)
			add_file(list, lost, scope);
		free(lost);
	}
}

/* Follows a failure to open the path, and keeps its errno if false. */
static bool is_lost(const char *path)
{
	const int error = errno;
	char *index = backup_index_path(path);
	const bool has_index = error == ENOENT && access(index, F_OK) == 0;

	free(index);
	errno = error;
	return has_index;
}

static bool add_operand(struct backup_list *list, const char *operand,
			enum backup_list_scope scope)
{
	const size_t start = list->count;
	struct dirent **files;
	const int count = scandir(backup_stream_path(operand), &files,
				  is_archive, alphasort);

	if (count < 0 && errno != ENOTDIR && !is_lost(operand))
		return cli_fail_errno(operand) == CLI_OK;
	if (count < 0) {
		add_file(list, operand, scope);
		return true;
	}
	for (int i = 0; i < count; i++) {
		char *path;

		CHECK(asprintf(&path, "%s%s%s", operand,
			       *basename(operand) != '\0' ? "/" : "",
			       files[i]->d_name) > 0);
		add_file(list, path, scope);
		free(path);
		free(files[i]);
	}
	free(files);
	add_absent(list, start, operand, scope);
	return true;
}

/* --- order --- */

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

static int compare_directories(const struct backup_list_item *left,
			       const struct backup_list_item *right)
{
	const size_t bytes = (size_t)(left->name - left->path);
	const size_t other = (size_t)(right->name - right->path);

	return bytes != other ? ORDER(bytes, other)
			      : memcmp(left->path, right->path, bytes);
}

static int by_number(const void *a, const void *b)
{
	const struct backup_list_item *left = a, *right = b;
	const int order = compare_directories(left, right);

	return order != 0 ? order : ORDER(left->number, right->number);
}

static int by_stamp(const void *a, const void *b)
{
	const struct backup_list_item *left = a, *right = b;

	if (left->head.stamp_ns != right->head.stamp_ns)
		return ORDER(left->head.stamp_ns, right->head.stamp_ns);
	if (left->number != right->number)
		return ORDER(left->number, right->number);
	return ORDER(left->head.since, right->head.since);
}

/* The numbers of a schedule rise also where stamps do not, as after images. */
static void sort(struct backup_list *list)
{
	struct backup_list_item *items = list->items;

	qsort(items, list->count, sizeof(*items), by_number);
	for (size_t i = 1; i < list->count; i++)
		if (items[i - 1].number != 0 &&
		    compare_directories(&items[i - 1], &items[i]) == 0)
			items[i].head.stamp_ns =
				MAX(items[i].head.stamp_ns,
				    items[i - 1].head.stamp_ns);
	qsort(items, list->count, sizeof(*items), by_stamp);
}

/* After images, two backups may have one index and different trees. */
static bool continues(const struct backup_list_item *item,
		      const struct backup_list_item *base)
{
	return manifest_follows(&item->head, &base->head) &&
	       (item->number == 0 || item->number == base->number + 1);
}

bool backup_list_read(struct backup_list *list, char *const *paths,
		      size_t count, enum backup_list_scope scope)
{
	*list = (struct backup_list){.operands = paths, .operand_count = count};
	for (size_t i = 0; i < count; i++)
		if (!add_operand(list, paths[i], scope))
			return false;
	add_lost_bases(list, scope);
	if (list->count > 1)
		sort(list);
	for (size_t i = 0; i < list->count; i++)
		for (size_t k = i; k-- > 0 && list->items[i].base == NULL;)
			if (continues(&list->items[i], &list->items[k]))
				list->items[i].base = &list->items[k];
	return true;
}

void backup_list_free(struct backup_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		free(list->items[i].path);
	free(list->incomplete);
	free(list->items);
	*list = (struct backup_list){.count = 0};
}

bool backup_list_has_packed(const struct backup_list *list,
			    const struct backup_list_item *chosen,
			    int64_t until_ns)
{
	const struct backup_list_item *item = chosen;
	bool has_one = list->packed_ns > chosen->head.ts_ns &&
		       list->packed_ns <= until_ns;

	while (++item < list->items + list->count)
		has_one |= item->number != 0 && item->head.ts_ns <= until_ns &&
			   backup_packed_state(item->path) != NULL;
	if (has_one)
		backup_say(chosen->path, "not used",
			   "a newer backup is packed; unpack it, or name the "
			   "backup that you mean");
	return has_one;
}

static bool is_scheduled_by(const struct backup_list_item *item,
			    const char *cluster)
{
	return item->number != 0 && strcmp(item->head.cluster, cluster) == 0;
}

/* Two schedules whose files were copied together repeat numbers. */
bool backup_list_relates(const struct backup_list *list, const char *cluster,
			 const char *other)
{
	const struct backup_list_item *items = list->items;
	bool shares_directory = false;

	if (strcmp(cluster, other) == 0)
		return true;
	for (size_t i = 0; i < list->count; i++)
		for (size_t k = 0; k < list->count; k++) {
			if (!is_scheduled_by(&items[i], cluster) ||
			    !is_scheduled_by(&items[k], other) ||
			    compare_directories(&items[i], &items[k]) != 0)
				continue;
			if (items[i].number == items[k].number)
				return false;
			shares_directory = true;
		}
	return shares_directory;
}

/* --- chains --- */

char **backup_list_chain(const struct backup_list_item *item, size_t *count)
{
	*count = 1;
	for (const struct backup_list_item *at = item->base; at; at = at->base)
		++*count;
	char **paths = calloc(*count, sizeof(*paths));

	CHECK(paths != NULL);
	for (size_t i = *count; item != NULL; item = item->base)
		paths[--i] = item->path;
	return paths;
}

bool backup_list_has_heads(const struct backup_list_item *item)
{
	while (item->base != NULL)
		item = item->base;
	return item->is_full && item->head.index != 0;
}

size_t backup_list_chain_length(const struct backup_list_item *item)
{
	for (size_t length = 1;
	     item != NULL && item->state != BACKUP_LIST_DAMAGED;
	     item = item->base, length++)
		if (item->is_full)
			return length;
	return 0;
}

static bool verify_file(struct backup_list_item *item,
			bool (*passes)(char *path))
{
	if (item->state == BACKUP_LIST_UNREAD)
		item->state = passes(item->path) ? BACKUP_LIST_WHOLE
						 : BACKUP_LIST_DAMAGED;
	return item->state == BACKUP_LIST_WHOLE;
}

static bool verify_chain(struct backup_list_item *item,
			 bool (*passes)(char *path))
{
	bool is_whole = backup_list_chain_length(item) > 0;

	for (; is_whole && item != NULL; item = item->base)
		is_whole = verify_file(item, passes);
	return is_whole;
}

bool backup_list_verify_file(struct backup_list_item *item)
{
	return verify_file(item, backup_file_is_whole);
}

bool backup_list_verify_chain(struct backup_list_item *item)
{
	return verify_chain(item, backup_file_is_whole);
}

bool backup_list_verify_contents(struct backup_list_item *item)
{
	return verify_chain(item, backup_file_has_contents);
}

void backup_list_apply_marks(struct backup_list *list, bool rereads)
{
	for (size_t i = 0; i < list->count; i++) {
		struct backup_list_item *item = &list->items[i];
		const enum backup_damage damage = backup_damage_of(item->path);

		if (damage == BACKUP_DAMAGE_CHANGED && rereads)
			backup_list_verify_file(item);
		else if (damage == BACKUP_DAMAGE_CHANGED ||
			 damage == BACKUP_DAMAGE_FOUND)
			item->state = BACKUP_LIST_DAMAGED;
	}
}

/* --- output --- */

static const char *state_of(const struct backup_list_item *item)
{
	const char *packed = backup_packed_state(item->path);

	if (item->head.index == 0 && packed != NULL)
		return packed;
	if (item->state == BACKUP_LIST_DAMAGED)
		return "damaged";
	if (backup_list_chain_length(item) == 0)
		return "no-base";
	if (backup_aside_kind_of(item->name) == BACKUP_ASIDE_DRILL)
		return "drill";
	return backup_list_is_apart(item->name) ? "incomplete" : "restorable";
}

static const char *kind_of(const struct backup_list_item *item)
{
	if (backup_list_is_foreign(item))
		return "unknown";
	return item->is_full ? "full" : "incremental";
}

static void print_json(const struct backup_list *list)
{
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '[');
	for (size_t i = 0; i < list->count; i++) {
		const struct backup_list_item *item = &list->items[i];

		json_open(&json, NULL, '{');
		json_text(&json, "path", item->path);
		json_int(&json, "time_ns", item->head.ts_ns);
		json_text(&json, "kind", kind_of(item));
		json_uint(&json, "bytes", item->bytes);
		json_text(&json, "state", state_of(item));
		json_text(&json, "base", item->base ? item->base->path : NULL);
		json_text(&json, "cluster", item->head.cluster);
		json_uint(&json, "index", item->head.index);
		json_close(&json, '}');
	}
	json_close(&json, ']');
}

#define ROW "%-20s  %-11s  %5s  %-10s  "

static void print_table(const struct backup_list *list)
{
	printf(ROW "FILE\n", "TIME", "KIND", "SIZE", "STATE");
	for (size_t i = 0; i < list->count; i++) {
		const struct backup_list_item *item = &list->items[i];
		const time_t seconds = item->head.ts_ns / NS_PER_SEC;
		char date[32], size[SHOW_SIZE_BYTES];
		struct tm tm;

		CHECK(gmtime_r(&seconds, &tm) != NULL);
		strftime(date, sizeof(date), "%FT%TZ", &tm);
		printf(ROW, date, kind_of(item),
		       show_size(item->bytes, true, size), state_of(item));
		quote_print(stdout, item->path);
		putchar('\n');
	}
}

int backup_list_show(const struct cli *cli, char *const *paths, size_t count)
{
	struct backup_list list;
	const bool ok = backup_list_read(&list, paths, count,
					 BACKUP_LIST_WITH_INCOMPLETE);

	backup_list_apply_marks(&list, false);
	if (ok && cli->json)
		print_json(&list);
	else if (ok && list.count > 0)
		print_table(&list);
	else if (ok)
		backup_say("backup list", paths[0], "it has no backups");
	backup_list_free(&list);
	return ok ? CLI_OK : CLI_FAILED;
}
