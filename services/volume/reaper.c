/* The thread that removes deleted volumes, and the remains of dead drivers. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/session.h"
#include "services/volume/internal.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

/* volume_store_close() waits for this thread, also in an outage. */
#define REQUEST_NS (3 * NS_PER_SEC)

/* Unfinished work as it was last seen. Its driver changes it regularly, so no
 * clocks of different hosts are compared. */
struct sighting {
	uint64_t ino, version;
	int64_t since_raw_ns;
};

struct sightings {
	struct sighting *list;
	size_t count;
};

static void discard_abandoned(struct volume_store *store, uint64_t work,
			      struct sightings *before)
{
	struct listing names;
	struct raftfs_attr attr;

	if (tree_list(store->fs, work, &names) != RFS_ERR_OK)
		return;
	struct sightings now = {calloc(names.count + 1, sizeof(*now.list)), 0};

	for (size_t i = 0; i < names.count && now.list != NULL; i++) {
		const int64_t asked_raw_ns = clock_raw_ns();

		if (raftfs_lookup(store->fs, work, names.entries[i].name,
				  &attr))
			continue;
		struct sighting seen = {attr.ino, attr.version, clock_raw_ns()};

		for (size_t k = 0; k < before->count; k++)
			if (before->list[k].ino == seen.ino &&
			    before->list[k].version == seen.version)
				seen = before->list[k];
		now.list[now.count++] = seen;
		if (asked_raw_ns - seen.since_raw_ns > store->abandoned_ns &&
		    layout_discard(store, work, names.entries[i].name) ==
			    RFS_ERR_OK)
			log_notice("removing the abandoned work %s",
				   names.entries[i].name);
	}
	listing_free(&names);
	free(before->list);
	*before = now;
}

static bool is_needed(const struct listing *work, const char *moment)
{
	for (size_t i = 0; i < work->count; i++) {
		const char *its = layout_work_moment(work->entries[i].name,
						     VOLUME_KIND_VOLUME, NULL);

		if (its && strncmp(its, moment, STORE_TOKEN_CHARS) == 0)
			return true;
	}
	return false;
}

/* Work is made before its snapshot, so the snapshots are listed first. */
void reaper_drop_moments(struct volume_store *store, uint64_t work)
{
	struct raftfs_snapshot *list = NULL;
	char prefix[STORE_NAME_BYTES];
	struct listing names;
	size_t count = 0;

	if (session_is_remote(store->fs) ||
	    raftfs_snapshots(store->fs, &list, &count) != RFS_ERR_OK)
		return;
	if (tree_list(store->fs, work, &names) != RFS_ERR_OK)
		count = 0;
	layout_moment_name(work, "", prefix);
	for (size_t i = 0; i < count; i++) {
		const char *name = list[i].name;

		if (strncmp(name, prefix, strlen(prefix)) != 0 ||
		    is_needed(&names, name + strlen(prefix)))
			continue;
		const enum rfs_err err =
			raftfs_snapshot_remove(store->fs, name);

		if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
			log_warn("cannot remove the snapshot %s yet: %s", name,
				 rfs_err_text(err));
	}
	listing_free(&names);
	free(list);
}

static void empty_trash(struct volume_store *store)
{
	struct listing names;
	uint64_t trash;

	if (store->is_stopped ||
	    layout_open(store, STORE_TRASH, false, &trash) ||
	    tree_list(store->fs, trash, &names))
		return;
	for (size_t i = 0; i < names.count && !store->is_stopped; i++)
		if (tree_remove(store->fs, trash, names.entries[i].name,
				&store->is_stopped) != RFS_ERR_OK)
			log_info("%s in the trash is left for later: %s",
				 names.entries[i].name, volume_reason());
	listing_free(&names);
}

void *reaper_run(void *ctx)
{
	struct volume_store *store = ctx;
	struct sightings sightings = {.count = 0};
	uint64_t work;

	session_limit(REQUEST_NS);
	while (!store->is_stopped) {
		if (!layout_open(store, STORE_WORK, false, &work) && work) {
			discard_abandoned(store, work, &sightings);
			reaper_drop_moments(store, work);
		}
		empty_trash(store);
		pthread_mutex_lock(&store->lock);
		if (!store->has_trash && !store->is_stopped)
			layout_wait(store, store->abandoned_ns / 2);
		store->has_trash = false;
		pthread_mutex_unlock(&store->lock);
	}
	free(sightings.list);
	return NULL;
}
