/* The thread that invalidates the kernel's pages. It sleeps until log entries
 * arrive. */
#include "client/mount/file/invalidate.h"

#include <stdlib.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/mount/base/fuse_compat.h"
#include "common/os/log.h"
#include "common/treehash.h"
#include "common/units.h"

#define LOOK_US	     20000u /* between two looks */
#define POLL_STEPS   10u    /* of a pause between two rounds */
#define POLL_STEP_US 100000u
#define WAIT_NS	     (500 * NS_PER_MS)

#define UNREAD_LOOKS   20u
#define UNREAD_LOOK_US 1000u

/* A request that no worker has read yet may be a GETATTR of this file. */
static bool would_void_size(struct invalidate *invalidate,
			    const struct raftfs_attr *attr)
{
	for (unsigned int i = 0; i < UNREAD_LOOKS; i++) {
		if (!page_cache_is_shorter(invalidate->pages, attr) ||
		    !fuse_compat_has_unread(invalidate->session))
			break;
		usleep(UNREAD_LOOK_US);
	}
	return page_cache_is_shrinking(invalidate->pages, attr);
}

/* The mark says that the file, or something that shares the mark, has changed.
 */
static void look_at(struct invalidate *invalidate,
		    const struct files_seen *seen)
{
	struct raftfs fs = *invalidate->cache->fs;
	struct holder_wait wait = {.is_known = true};
	struct raftfs_attr attr;
	uint64_t version;
	const bool is_delegated =
		invalidate->get_delegated != NULL &&
		invalidate->get_delegated(invalidate->ctx, seen->ino, &attr);

	/* An adopted file may have changed elsewhere before the delegation. */
	if (is_delegated && attr.version <= seen->index) {
		(void)files_saw(invalidate->files, seen->ino,
				nodepages_complete(&invalidate->cache->pages));
		return;
	}
	/* Each look during a stream would cost a commit for the lease. */
	fs.may_wait = files_has_dirty(invalidate->files, seen->ino);
	/* A file that another host holds keeps its mark for the next look. */
	fs.asker.wait = &wait;
	if (!is_delegated && cache_getattr(invalidate->cache, &fs, seen->ino,
					   &attr) != RFS_ERR_OK)
		return;
	if (invalidate->overlay != NULL &&
	    overlay_is_alone(invalidate->overlay, seen->ino, &version) &&
	    seen->index >= version) {
		(void)files_saw(invalidate->files, seen->ino, attr.version);
		return;
	}
	if (attr.version > seen->index &&
	    !page_cache_may_drop(invalidate->pages, seen->ino, attr.version,
				 seen->index)) {
		invalidate->looks_again = true;
		return;
	}
	/* Asked for after the mark was seen, so this is the latest change. */
	if (files_has_seen(invalidate->files, seen->ino, attr.version))
		return;
	if (would_void_size(invalidate, &attr)) {
		invalidate->looks_again = true;
		return;
	}
	/* In this order, because a new lock relies on what counts as seen. */
	invalidate->files->forget_pages(invalidate->files->forget_ctx,
					seen->ino);
	(void)files_saw(invalidate->files, seen->ino, attr.version);
	if (files_has_reader(invalidate->files, seen->ino))
		page_cache_follow_size(invalidate->pages, &attr);
}

/* The marks of a node that is not well may stand still. */
static bool must_poll(const struct invalidate *invalidate)
{
	return invalidate->polls || session_is_away(invalidate->cache->fs);
}

/* Checks all open files once. */
static void invalidate_look(struct invalidate *invalidate)
{
	struct files_seen *seen;
	size_t count = files_seen(invalidate->files, &seen);

	invalidate->looks_again = false;
	for (size_t i = 0; i < count && !invalidate->stopping; i++)
		if (must_poll(invalidate) ||
		    nodepages_is_marked(&invalidate->cache->pages,
					treehash_inode(seen[i].ino),
					seen[i].index))
			look_at(invalidate, &seen[i]);
	free(seen);
}

static void follow_marks(struct invalidate *invalidate, uint32_t *turns)
{
	if (!invalidate->looks_again &&
	    !nodepages_wait(&invalidate->cache->pages, turns, WAIT_NS))
		return;
	if (invalidate->files->count > 0 || invalidate->looks_again)
		invalidate_look(invalidate);
	usleep(LOOK_US);
}

static void poll_files(struct invalidate *invalidate, uint32_t step)
{
	usleep(POLL_STEP_US);
	if (step % POLL_STEPS == 0 ||
	    (step % POLL_STEPS == 1 && invalidate->looks_again))
		invalidate_look(invalidate);
}

static void *run(void *arg)
{
	struct invalidate *invalidate = arg;
	uint32_t turns = 0, step = 0;

	while (!invalidate->stopping)
		if (must_poll(invalidate))
			poll_files(invalidate, ++step);
		else
			follow_marks(invalidate, &turns);
	return NULL;
}

void invalidate_start(struct invalidate *invalidate, struct cache *cache,
		      struct files *files)
{
	invalidate->cache = cache;
	invalidate->files = files;
	if (cache->table == NULL && !invalidate->polls)
		return;
	invalidate->started =
		pthread_create(&invalidate->thread, NULL, run, invalidate) == 0;
	if (!invalidate->started)
		log_warn("cannot start a thread: mapped files show changes of "
			 "other nodes only when they are opened again");
}

void invalidate_stop(struct invalidate *invalidate)
{
	invalidate->stopping = true;
	if (invalidate->started)
		pthread_join(invalidate->thread, NULL);
	invalidate->started = false;
}
