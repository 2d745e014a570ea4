/* Asks the cluster about each file first, and changes the mount afterwards. */
#include "client/mount/ops/next_session.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/os/log.h"

struct reclaimed {
	uint64_t *inos; /* the files with locks or requests */
	enum locks_outcome *outcomes;
	size_t count;
	unsigned int taken_count; /* files whose locks others may have taken */
};

/* A file that has no name ends with its session, so nobody took its locks. But
 * others still find a file whose removal is unsent. */
static enum rfs_err count_if_taken(struct files *files, struct raftfs *fs,
				   struct reclaimed *all, size_t index)
{
	const uint64_t ino = all->inos[index];
	uint64_t version;
	const enum rfs_err err = files_is_nameless(files, ino)
					 ? session_version(fs, ino, &version)
					 : RFS_ERR_OK;

	if (err == RFS_ERR_NOENT)
		all->outcomes[index] = LOCKS_GONE;
	else
		all->taken_count++;
	return lockcall_is_outage(err) || err == RFS_ERR_NO_SESSION
		       ? err
		       : RFS_ERR_OK;
}

static enum rfs_err reclaim_all(struct locks *locks, struct files *files,
				struct raftfs *fs,
				struct session_change *change,
				struct reclaimed *all)
{
	enum rfs_err err = RFS_ERR_OK;

	change->keeps_all = true;
	for (size_t i = 0; i < all->count && err == RFS_ERR_OK; i++) {
		enum locks_outcome *outcome = &all->outcomes[i];

		err = locks_reclaim_file(locks, fs, change, all->inos[i],
					 outcome);
		if (*outcome == LOCKS_LOST || *outcome == LOCKS_PAGES_LOST)
			change->keeps_all = false;
		if (*outcome == LOCKS_LOST && err == RFS_ERR_OK)
			err = count_if_taken(files, fs, all, i);
	}
	return err;
}

static void move_cached_data(struct locks *locks, struct files *files,
			     const struct session_change *change)
{
	uint64_t *inos;
	const size_t count = files_list(files, &inos);

	for (size_t i = 0; i < count; i++) {
		const uint64_t fence = session_file_fence(locks->fs, inos[i]);

		if (fence == 0 || fence == change->session)
			files_move_fence(files, change, inos[i], fence != 0);
	}
	free(inos);
}

static void move_all(struct locks *locks, struct files *files,
		     const struct session_change *change,
		     const struct reclaimed *all)
{
	for (size_t i = 0; i < all->count; i++)
		locks_settle(locks, change->session, all->inos[i],
			     all->outcomes[i]);
	stops_move_holders(&files->stops, change->session);
	move_cached_data(locks, files, change);
	if (all->taken_count > 0)
		log_error("locks of %u files are lost: another client has "
			  "taken them during an outage; programs that had "
			  "them get EIO until they unlock or end",
			  all->taken_count);
}

enum rfs_err next_session_prepare(struct locks *locks,
				  struct deleg_state *deleg, struct raftfs *fs,
				  struct session_change *change)
{
	struct files *files = deleg->files;
	struct reclaimed all = {.taken_count = 0};

	all.count = locks_list(locks, &all.inos);
	all.outcomes = calloc(all.count + 1, sizeof(*all.outcomes));
	CHECK(all.outcomes != NULL);
	enum rfs_err err = reclaim_all(locks, files, fs, change, &all);

	if (err == RFS_ERR_OK && all.taken_count > 0 &&
	    deleg_has_unsent(deleg)) {
		owner_stop(&fs->shared->owner,
			   "its unsent changes are lost to the cluster: "
			   "another client has "
			   "taken one of its locks during an outage");
		err = RFS_ERR_NOT_OWNER;
	}
	if (err == RFS_ERR_OK)
		err = files_fence_overtaken(files, fs);
	if (err == RFS_ERR_OK)
		move_all(locks, files, change, &all);
	free(all.outcomes);
	free(all.inos);
	return err;
}
