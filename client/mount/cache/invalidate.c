/* The thread that invalidates the kernel's pages. It sleeps until log entries
 * arrive. */
#include "client/mount/cache/invalidate.h"

#include <stdlib.h>
#include <unistd.h>

#include "client/mount/delegation/deleg.h"
#include "common/os/log.h"
#include "common/treehash.h"
#include "common/units.h"

#define LOOK_US	     20000u /* between two looks */
#define POLL_STEPS   10u    /* of a pause between two rounds */
#define POLL_STEP_US 100000u
#define WAIT_NS	     (500 * NS_PER_MS)

/* The mark says that the file, or something that shares the mark, has changed.
 */
static void look_at(struct invalidate *watch, const struct files_seen *seen)
{
	struct raftfs_attr attr;

	if (watch->hold != NULL && deleg_has(watch->hold, seen->ino)) {
		(void)files_saw(watch->files, seen->ino,
				nodepages_complete(&watch->cache->pages));
		return;
	}
	if (cache_getattr(watch->cache, seen->ino, &attr) != RFS_ERR_OK)
		return;
	if (attr.version > seen->index &&
	    !page_cache_may_drop(watch->pages, seen->ino, attr.version,
				 seen->index)) {
		watch->looks_again = true;
		return;
	}
	/* Asked for after the mark was seen, so this is the latest change. */
	if (files_has_seen(watch->files, seen->ino, attr.version))
		return;
	/* In this order, because a new lock relies on what counts as seen. */
	watch->files->forget_pages(watch->files->forget_ctx, seen->ino);
	(void)files_saw(watch->files, seen->ino, attr.version);
}

void invalidate_look(struct invalidate *watch)
{
	struct files_seen *seen;
	size_t count = files_seen(watch->files, &seen);

	watch->looks_again = false;
	for (size_t i = 0; i < count && !watch->stopping; i++)
		if (watch->polls ||
		    nodepages_is_marked(&watch->cache->pages,
					treehash_inode(seen[i].ino),
					seen[i].index))
			look_at(watch, &seen[i]);
	free(seen);
}

static void *run(void *arg)
{
	struct invalidate *watch = arg;
	uint32_t turns = 0;

	while (!watch->stopping) {
		if (!watch->looks_again &&
		    !nodepages_wait(&watch->cache->pages, &turns, WAIT_NS))
			continue;
		if (watch->files->count > 0 || watch->looks_again)
			invalidate_look(watch);
		usleep(LOOK_US);
	}
	return NULL;
}

static void *run_polling(void *arg)
{
	struct invalidate *watch = arg;

	for (uint32_t step = 1; !watch->stopping; step++) {
		usleep(POLL_STEP_US);
		if (step % POLL_STEPS == 0 ||
		    (step % POLL_STEPS == 1 && watch->looks_again))
			invalidate_look(watch);
	}
	return NULL;
}

void invalidate_start(struct invalidate *watch, struct cache *cache,
		      struct files *files)
{
	watch->cache = cache;
	watch->files = files;
	if (cache->store == NULL && !watch->polls)
		return;
	watch->started =
		pthread_create(&watch->thread, NULL,
			       watch->polls ? run_polling : run, watch) == 0;
	if (!watch->started)
		log_warn("cannot start a thread: mapped files show changes of "
			 "other nodes only when they are opened again");
}

void invalidate_stop(struct invalidate *watch)
{
	watch->stopping = true;
	if (watch->started)
		pthread_join(watch->thread, NULL);
	watch->started = false;
}
