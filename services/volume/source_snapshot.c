/* Finds and removes the cluster's snapshots from which no copy reads any more.
 */
#include <stdlib.h>
#include <string.h>

#include "client/lib/session.h"
#include "common/os/log.h"
#include "services/volume/internal.h"

static bool is_needed(const struct listing *work, const char *moment)
{
	for (size_t i = 0; i < work->count; i++) {
		const char *its = layout_work_moment(work->entries[i].name,
						     VOLUME_KIND_VOLUME, NULL);

		if (its && strncmp(its, moment, POOL_TOKEN_CHARS) == 0)
			return true;
	}
	return false;
}

void source_snapshot_drop(struct volume_pool *pool, const char *name,
			  const char *token)
{
	const enum rfs_err err = raftfs_snapshot_remove(pool->fs, name);

	(void)token;
	if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
		log_warn("cannot remove the snapshot %s yet: %s", name,
			 rfs_err_text(err));
}

/* Work is made before its snapshot, so the snapshots are listed first. */
void source_snapshot_visit_unused(struct volume_pool *pool, uint64_t work,
				  const char *prefix,
				  void (*visit)(struct volume_pool *pool,
						const char *name,
						const char *token))
{
	const size_t bytes = strlen(prefix);
	struct raftfs_snapshot *list = NULL;
	struct listing names;
	size_t count = 0;

	if (session_is_remote(pool->fs) ||
	    raftfs_snapshots(pool->fs, &list, &count) != RFS_ERR_OK)
		return;
	if (tree_list(pool->fs, work, &names) != RFS_ERR_OK)
		count = 0;
	for (size_t i = 0; i < count && !pool->work->is_stopped; i++)
		if (strncmp(list[i].name, prefix, bytes) == 0 &&
		    !is_needed(&names, list[i].name + bytes))
			visit(pool, list[i].name, list[i].name + bytes);
	listing_free(&names);
	free(list);
}

void source_snapshot_drop_unused(struct volume_pool *pool, uint64_t work)
{
	char prefix[POOL_NAME_BYTES];

	layout_moment_name(work, "", prefix);
	source_snapshot_visit_unused(pool, work, prefix, source_snapshot_drop);
}
