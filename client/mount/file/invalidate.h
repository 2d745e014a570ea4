/* Invalidates the kernel's pages of files that are open here and were changed
 * elsewhere.
 *
 * The kernel asks for the attributes before each read(2), but not when a
 * program looks at a mapped file. So a thread follows the changes that the node
 * marks in shared memory (shm/coherence.h), and makes the kernel drop its pages
 * of an open file that another node has changed. That takes some 40 ms after
 * the change (page_cache_may_drop()); no request waits for it. Changes made
 * through this mount are in the kernel's pages already (write_cache.h).
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_INVALIDATE_H
#define RAFTFS_CLIENT_MOUNT_FILE_INVALIDATE_H

#include <pthread.h>
#include <stdbool.h>

#include "client/mount/cache/cache.h"
#include "client/mount/file/overlay.h"
#include "client/mount/cache/page_cache.h"

struct invalidate {
	struct cache *cache;
	struct files *files;
	/* Gets the attributes from the mount's copy of the delegated
	 * directories; returns false if the copy lacks them. May be NULL. */
	bool (*get_delegated)(void *ctx, uint64_t ino,
			      struct raftfs_attr *attr);
	void *ctx;
	/* True if the mount cannot read the node's list of changes in shared
	 * memory. The thread then asks the node about each open file once a
	 * second. */
	bool polls;
	struct overlay *overlay; /* may be NULL */
	struct page_cache *pages;
	struct fuse_session *session;
	/* True if dropping some file's pages was postponed, so that the thread
	 * must check again soon. */
	bool looks_again;
	pthread_t thread;
	bool started;
	_Atomic bool stopping;
};

/* Starts the thread, so call it only after fork(2). Does nothing if the cache
 * has size 0, unless `polls` is set. */
void invalidate_start(struct invalidate *invalidate, struct cache *cache,
		      struct files *files);
void invalidate_stop(struct invalidate *invalidate);

#endif
