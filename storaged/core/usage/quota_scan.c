/* Reads all quotas, and ranks them by how full they are in bytes or in files,
 * whichever is fuller. */
#include "storaged/core/usage/quota_scan.h"

#include <string.h>

#include "common/fullness.h"
#include "common/volume_layout.h"
#include "storaged/core/query.h"

/* --- volumes --- */

static bool find(struct kv *kv, uint64_t dir, const char *name,
		 struct inode *found)
{
	const struct bytes bytes = {(const uint8_t *)name, strlen(name)};

	return query_lookup(kv, dir, bytes, found) == RFS_ERR_OK;
}

static bool has_driver_dir(struct kv *kv, uint64_t dir, const char *name)
{
	struct inode found;

	return find(kv, dir, name, &found) && found.uid == 0 &&
	       inode_is(&found, INODE_TYPE_DIR);
}

/* Adds the volumes in `root` to volume_count, unless they are counted already.
 * Returns false if `root` is not a directory in which a volume driver (CSI or
 * Docker) keeps its volumes, or if scan->roots is full. */
static bool take_root(struct quota_scan *scan, struct kv *kv,
		      const struct inode *root)
{
	for (uint32_t i = 0; i < scan->root_count; i++)
		if (scan->roots[i] == root->ino)
			return true;
	if (scan->root_count == QUOTA_SCAN_ROOTS ||
	    !has_driver_dir(kv, root->ino, POOL_WORK))
		return false;
	const uint32_t subdir_count = root->nlink - 2;

	scan->roots[scan->root_count++] = root->ino;
	scan->volume_count += subdir_count - 1 -
			      has_driver_dir(kv, root->ino, POOL_TRASH) -
			      has_driver_dir(kv, root->ino, POOL_SNAPSHOTS);
	return true;
}

static enum quota_scan_kind classify(struct quota_scan *scan, struct kv *kv,
				     const struct quota_usage *quota)
{
	struct inode volume, data, root;

	if (quota->kind == QUOTA_USAGE_USER)
		return QUOTA_SCAN_USER;
	if (find(kv, quota->ino, "..", &volume) &&
	    find(kv, volume.ino, POOL_DATA, &data) && data.ino == quota->ino &&
	    find(kv, volume.ino, "..", &root) && take_root(scan, kv, &root))
		return QUOTA_SCAN_VOLUME;
	return QUOTA_SCAN_DIRECTORY;
}

/* --- the ranking --- */

static double percent_of(const struct quota_usage *quota)
{
	const double bytes = fullness_percent(quota->bytes, quota->bytes_max);
	const double files = fullness_percent(quota->files, quota->files_max);

	return bytes > files ? bytes : files;
}

static void rank(struct quota_scan_group *group,
		 const struct quota_usage *quota)
{
	const double percent = percent_of(quota);
	uint32_t at = group->fullest_count;

	group->count++;
	group->nearly_full_count += percent >= FULLNESS_NOTICE_PERCENT;
	while (at > 0 && percent_of(&group->fullest[at - 1]) < percent)
		at--;
	if (at == QUOTA_SCAN_FULLEST)
		return;
	if (group->fullest_count < QUOTA_SCAN_FULLEST)
		group->fullest_count++;
	memmove(group->fullest + at + 1, group->fullest + at,
		(group->fullest_count - at - 1) * sizeof(*quota));
	group->fullest[at] = *quota;
}

void quota_scan_begin(struct quota_scan *scan, struct kv *kv)
{
	static const char *const paths[] = {VOLUME_ROOT, VOLUME_DOCKER_ROOT};
	struct inode root;

	memset(scan, 0, sizeof(*scan));
	scan->next_kind = QUOTA_USAGE_DIR;
	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		if (find(kv, INODE_ROOT, paths[i] + 1, &root))
			take_root(scan, kv, &root);
}

bool quota_scan_step(struct quota_scan *scan, struct kv *kv)
{
	struct quota_usage quota;

	for (uint32_t i = 0; i < QUOTA_SCAN_STEP; i++) {
		if (quota_usage_seek(kv, scan->next_kind, scan->next_number,
				     &quota) == RFS_ERR_OK) {
			rank(&scan->groups[classify(scan, kv, &quota)], &quota);
			scan->next_number = quota.number + 1;
		} else if (scan->next_kind == QUOTA_USAGE_DIR) {
			scan->next_kind = QUOTA_USAGE_USER;
			scan->next_number = 0;
		} else {
			return true;
		}
	}
	return false;
}
