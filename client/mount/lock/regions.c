/* Takes and releases the mount's own lock on a region file. */
#include "client/mount/lock/regions.h"

#include <fcntl.h>
#include <inttypes.h>
#include <semaphore.h>
#include <string.h>

#include "client/mount/base/opens.h"
#include "client/mount/cache/inodes.h"
#include "common/os/log.h"

#define FIRST_REGION "__db.001"

/* All descriptions of the mount share one lock. The owners of programs' locks
 * are hashes, so none is likely to have this number. */
static const struct lock shared_by_all = {.owner = UINT64_MAX,
					  .last = LOCKTABLE_END,
					  .kind = LOCK_FILE,
					  .exclusive = true};

/* Keeps the release for the last close from overtaking the next open. */
static pthread_mutex_t ordering = PTHREAD_MUTEX_INITIALIZER;

static bool may_map(const struct mountstate_open *open)
{
	return (open->flags & O_ACCMODE) == O_RDWR;
}

static bool is_region(struct inodes *inodes, uint64_t ino, const char *name)
{
	if (name != NULL)
		return strcmp(name, FIRST_REGION) == 0;
	struct inodes_entry *entry = inodes_lock_file(inodes, ino);

	if (entry == NULL)
		return false;
	const bool is = entry->file_name != NULL &&
			strcmp(entry->file_name, FIRST_REGION) == 0;

	inodes_unlock(inodes, entry);
	return is;
}

struct result {
	sem_t done;
	enum rfs_err err;
};

static void on_answer(void *ctx, enum rfs_err err)
{
	struct result *result = ctx;

	result->err = err;
	sem_post(&result->done);
}

enum rfs_err regions_open(struct locks *locks,
			  const struct mountstate_open *open, const char *name,
			  uid_t uid)
{
	struct result result = {.err = RFS_ERR_OK};
	struct locks_taker taker = {.ino = open->ino,
				    .uid = uid,
				    .lock = shared_by_all,
				    .answer = on_answer,
				    .ctx = &result};

	if (!may_map(open) || !is_region(locks->inodes, open->ino, name))
		return RFS_ERR_OK;
	taker.lock.pid = (uint32_t)open->opener;
	sem_init(&result.done, 0, 0);
	pthread_mutex_lock(&ordering);
	if (locks_mode_of(locks, open->ino, &shared_by_all) == FLOCK_NONE)
		(void)locks_take(locks, &taker);
	else
		sem_post(&result.done);
	pthread_mutex_unlock(&ordering);
	while (sem_wait(&result.done) != 0)
		continue;
	sem_destroy(&result.done);
	if (result.err != RFS_ERR_LOCKED)
		return result.err == RFS_ERR_NO_SESSION ? RFS_ERR_IO
							: result.err;
	log_error("inode %" PRIu64 ": open refused: an environment of Berkeley "
		  "DB is open through another mount, and would lose commits; "
		  "close it there, and try again",
		  open->ino);
	return RFS_ERR_NO_LOCKS;
}

struct search {
	uint64_t ino;
	bool is_found;
};

static void match_mappable(void *ctx, struct mountstate_open *open)
{
	struct search *search = ctx;

	search->is_found |= open->ino == search->ino && may_map(open);
}

void regions_closed(struct locks *locks, uint64_t ino)
{
	struct search search = {.ino = ino};

	if (locks->count == 0)
		return;
	pthread_mutex_lock(&ordering);
	if (locks_mode_of(locks, ino, &shared_by_all) != FLOCK_NONE) {
		opens_visit(match_mappable, &search);
		if (!search.is_found)
			locks_release(locks, ino, &shared_by_all);
	}
	pthread_mutex_unlock(&ordering);
}
