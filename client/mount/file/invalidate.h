/* Invalidates the kernel's pages of files that are open here and were changed
 * elsewhere.
 *
 * The kernel asks for the attributes before each read(2), but not when a
 * program looks at a mapped file. So a thread follows the marks of the
 * coherence page (shm/coherence.h), and makes the kernel drop its pages of an
 * open file that another node has changed. That takes some 40 ms after the
 * change (page_cache_may_drop()); no request waits for it. Changes made through
 * this mount are in the kernel's pages already (write_cache.h).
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
	/* As deleg_getattr(). May be NULL. */
	bool (*get_delegated)(void *ctx, uint64_t ino,
			      struct raftfs_attr *attr);
	void *ctx;
	bool polls; /* there is no page: ask about each file, once a second */
	struct overlay *overlay; /* may be NULL */
	struct page_cache *pages;
	struct fuse_session *session;
	bool looks_again; /* a drop was put off */
	pthread_t thread;
	bool started;
	_Atomic bool stopping;
};

/* Not before fork(2). Does nothing for a cache of size 0, unless it polls. */
void invalidate_start(struct invalidate *invalidate, struct cache *cache,
		      struct files *files);
void invalidate_stop(struct invalidate *invalidate);

/* One look at all open files; the thread does this, and tests. */
void invalidate_look(struct invalidate *invalidate);

#endif
