/* Finds the mounts of raftfs in the table. */
#include "client/lib/mountinfo.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/mounts.h"

#define OWNER ",user_id="

/* False for a mount of another kind. */
static bool take(const struct mounts_entry *entry, struct mountinfo *info)
{
	const char *owner = strstr(entry->options, OWNER);

	if (owner == NULL ||
	    (!mounts_is_raftfs(entry) &&
	     strncmp(entry->type, MOUNTS_RAFTFS, strlen(MOUNTS_RAFTFS)) != 0))
		return false;
	info->device = entry->device;
	info->owner = (uid_t)strtoul(owner + strlen(OWNER), NULL, 10);
	info->is_whole = strcmp(entry->root, "/") == 0;
	snprintf(info->source, sizeof(info->source), "%s", entry->source);
	snprintf(info->path, sizeof(info->path), "%s", entry->path);
	snprintf(info->options, sizeof(info->options), "%s,%s", entry->flags,
		 entry->options);
	return true;
}

static bool find_canonical(const char *path, struct mountinfo *info)
{
	struct mounts_entry entry;
	struct mounts mounts;
	bool is_found = false;

	mounts_open(&mounts, MOUNTS_OWN);
	while (mounts_next(&mounts, &entry))
		if (strcmp(entry.path, path) == 0)
			is_found = take(&entry, info);
	mounts_close(&mounts);
	return is_found;
}

bool mountinfo_each(void (*each)(void *ctx, const struct mountinfo *info),
		    void *ctx)
{
	struct mounts_entry entry;
	struct mountinfo info;
	struct mounts mounts;

	if (!mounts_open(&mounts, MOUNTS_OWN))
		return false;
	while (mounts_next(&mounts, &entry))
		if (take(&entry, &info) &&
		    mounts_is_new_device(&mounts, &entry))
			each(ctx, &info);
	mounts_close(&mounts);
	return true;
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
