/* Finds the subdirectory with the newest scheduled backup. */
#include "client/cli/backup/backup_below.h"

#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/backup/backup.h"
#include "common/check.h"

/* The disk may also have large trees of other programs. */
#define LEVELS_MAX 3

static int64_t newest_ns(const struct backup_list *list, int64_t until_ns)
{
	int64_t ns = 0;

	for (size_t i = 0; i < list->count; i++)
		if (!backup_list_is_foreign(&list->items[i]) &&
		    list->items[i].head.ts_ns <= until_ns)
			ns = MAX(ns, list->items[i].head.ts_ns);
	return ns;
}

static int64_t time_of(char *path, int64_t until_ns)
{
	struct backup_list one;
	const int64_t ns =
		backup_list_read(&one, &path, 1, BACKUP_LIST_SCHEDULED)
			? newest_ns(&one, until_ns)
			: 0;

	backup_list_free(&one);
	return ns;
}

static bool has_newer(char *dir, int64_t best_ns, int64_t until_ns)
{
	char *const roots[] = {dir, NULL};
	FTS *tree = fts_open(
		roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_NOSTAT,
		NULL);
	char *best = NULL;
	FTSENT *each;

	if (tree == NULL)
		return false;
	while ((each = fts_read(tree)) != NULL) {
		if (each->fts_level > LEVELS_MAX ||
		    (each->fts_level > 0 && each->fts_name[0] == '.'))
			fts_set(tree, each, FTS_SKIP);
		if (each->fts_level < 2 ||
		    !backup_list_is_scheduled(each->fts_name))
			continue;
		const int64_t ns = time_of(each->fts_path, until_ns);

		if (ns <= best_ns)
			continue;
		best_ns = ns;
		free(best);
		best = strndup(each->fts_path,
			       each->fts_pathlen - each->fts_namelen - 1u);
		CHECK(best != NULL);
	}
	fts_close(tree);
	if (best == NULL)
		return false;
	backup_say(dir, best,
		   "this subdirectory has newer backups; name it instead, or "
		   "name the backup that you mean");
	free(best);
	return true;
}

bool backup_below_is_newer(const struct backup_list *list, int64_t until_ns)
{
	for (size_t i = 0; i < list->operand_count; i++)
		if (has_newer(list->operands[i], newest_ns(list, until_ns),
			      until_ns))
			return true;
	return false;
}
