/* Parses lines of /proc/self/mountinfo. */
#include "client/mount/setup/mountinfo.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

#define TYPE  "fuse.raftfs"
#define OWNER ",user_id="

enum { FIELD_DEVICE = 2, FIELD_PATH = 4, FIELD_OPTIONS, FIELDS };

/* The kernel writes white space and backslashes as three octal digits. */
static void unescape(char *text)
{
	char *to = text;

	for (const char *from = text; *from != '\0'; from++) {
		if (*from == '\\' && strspn(from + 1, "01234567") >= 3) {
			const char digits[] = {from[1], from[2], from[3], '\0'};

			*to++ = (char)strtol(digits, NULL, 8);
			from += 3;
		} else {
			*to++ = *from;
		}
	}
	*to = '\0';
}

/* rest: "TYPE SOURCE OPTIONS". */
static bool take(char *const field[FIELDS], char *rest, struct mountinfo *info)
{
	const char *shared = strrchr(rest, ' ');
	const char *owner = shared != NULL ? strstr(shared, OWNER) : NULL;
	char *colon;
	const unsigned long major = strtoul(field[FIELD_DEVICE], &colon, 10);

	if (strncmp(rest, TYPE, strlen(TYPE)) != 0 || owner == NULL ||
	    *colon != ':')
		return false;
	info->device = makedev((unsigned int)major,
			       (unsigned int)strtoul(colon + 1, NULL, 10));
	info->owner = (uid_t)strtoul(owner + strlen(OWNER), NULL, 10);
	snprintf(info->path, sizeof(info->path), "%s", field[FIELD_PATH]);
	snprintf(info->options, sizeof(info->options), "%s,%s",
		 field[FIELD_OPTIONS], shared + 1);
	return true;
}

/* info is NULL for a mount of another kind. */
typedef void visitor(void *ctx, const char *path, const struct mountinfo *info);

static bool visit_all(visitor *visit, void *ctx)
{
	FILE *table = fopen("/proc/self/mountinfo", "re");
	struct mountinfo info;
	char *line = NULL;
	size_t room = 0;

	if (table == NULL)
		return false;
	while (getline(&line, &room, table) > 0) {
		char *field[FIELDS];
		char *next = line;

		line[strcspn(line, "\n")] = '\0';
		char *dash = strstr(line, " - ");

		for (int i = 0; i < FIELDS; i++)
			field[i] = strsep(&next, " ");
		if (dash == NULL || field[FIELD_OPTIONS] == NULL)
			continue;
		unescape(field[FIELD_PATH]);
		visit(ctx, field[FIELD_PATH],
		      take(field, dash + strlen(" - "), &info) ? &info : NULL);
	}
	free(line);
	fclose(table);
	return true;
}

struct search {
	const char *path;
	struct mountinfo *info;
	bool found;
};

/* The last line of a path is its topmost mount. */
static void match(void *ctx, const char *path, const struct mountinfo *info)
{
	struct search *search = ctx;

	if (strcmp(path, search->path) != 0)
		return;
	search->found = info != NULL;
	if (info != NULL)
		*search->info = *info;
}

static bool find_canonical(const char *path, struct mountinfo *info)
{
	struct search search = {.path = path, .info = info};

	return visit_all(match, &search) && search.found;
}

struct list {
	struct mountinfo *infos;
	size_t count;
	bool has_failed;
};

static void collect(void *ctx, const char *path, const struct mountinfo *info)
{
	struct list *list = ctx;

	(void)path;
	for (size_t i = 0; info != NULL && i < list->count; i++)
		if (list->infos[i].device == info->device)
			return;
	if (info == NULL)
		return;
	struct mountinfo *more =
		reallocarray(list->infos, list->count + 1, sizeof(*more));

	list->has_failed |= more == NULL;
	if (more == NULL)
		return;
	list->infos = more;
	list->infos[list->count++] = *info;
}

bool mountinfo_each(void (*each)(void *ctx, const struct mountinfo *info),
		    void *ctx)
{
	struct list list = {.count = 0};
	const bool is_whole = visit_all(collect, &list) && !list.has_failed;

	for (size_t i = 0; i < list.count; i++)
		each(ctx, &list.infos[i]);
	free(list.infos);
	return is_whole;
}

bool mountinfo_find(const char *path, struct mountinfo *info)
{
	char given[PATH_MAX];
	char canonical[PATH_MAX];

	snprintf(given, sizeof(given), "%s", path);
	/* With a slash at the end, realpath(3) would look into the mount. */
	for (size_t n = strlen(given); n > 1 && given[n - 1] == '/'; n--)
		given[n - 1] = '\0';
	return find_canonical(given, info) ||
	       (realpath(given, canonical) != NULL &&
		find_canonical(canonical, info));
}

bool mountinfo_lists(const char *list, const char *option)
{
	const size_t bytes = strlen(option);

	for (const char *at = list; bytes > 0 && (at = strstr(at, option));
	     at++)
		if ((at == list || at[-1] == ',') &&
		    (at[bytes] == ',' || at[bytes] == '\0'))
			return true;
	return false;
}
