/* The kernel's pages of a file are dropped before a program can read them, if
 * the file has a later version (M4, SAFETY.md).
 *
 * The kernel sends GETATTR before each read(2), and drops its pages if a reply
 * has a new modification time or size. That misses two cases: it takes the time
 * from a reply to SETATTR without a comparison, and a writer can set the time
 * back. So the mount follows what each reply tells the kernel, and drops the
 * pages itself when the kernel cannot notice a new version.
 *
 * A drop waits for the READs and WRITEs of those pages, which need free
 * workers. So one thread does all drops, and sends the replies that wait for
 * them.
 *
 * Version 0 is that of a held file (deleg.h), which only this mount writes.
 * Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_PAGE_CACHE_H
#define RAFTFS_CLIENT_MOUNT_CACHE_PAGE_CACHE_H

#include "client/mount/cache/inodes.h"
#include "client/mount/base/worker_thread.h"

#define PAGE_CACHE_VERSION_UNKNOWN UINT64_MAX

typedef void page_cache_done(void *ctx);

struct page_cache {
	struct inodes *inodes;
	/* Make the kernel drop all pages of an inode, and wait for that. */
	void (*drop)(void *ctx, uint64_t ino);
	void *ctx;
	pthread_mutex_t lock;
	struct refresh *waiting; /* under lock; at most one for each request */
	struct worker_thread dropper;
};

void page_cache_init(struct page_cache *pages, struct inodes *inodes,
		     void (*drop)(void *ctx, uint64_t ino), void *ctx);
/* Finishes what waits. Later drops are done by their callers. */
void page_cache_stop(struct page_cache *pages);

enum page_cache_state {
	PAGE_CACHE_RIGHT, /* current, or the kernel drops them because of a
			     reply */
	PAGE_CACHE_OLD,	  /* call page_cache_refresh() before a read is let
			     through */
	/* Old, but the kernel must get this reply for its size, and ignores a
	 * reply that a drop overtakes. It drops the pages for a new size. */
	PAGE_CACHE_RESIZED,
};

/* Call before each reply with attributes. compared: the kernel compares them
 * with those it has, as it does for all requests but SETATTR. */
enum page_cache_state page_cache_tell(struct page_cache *pages,
				      const struct raftfs_attr *attr,
				      bool compared);

/* For an OPEN of a file that has this version now. True: the kernel may keep
 * its pages. Otherwise it drops them, which is certain once the new description
 * is used: descriptions are numbered from 1, and a number is not used again. */
bool page_cache_open(struct page_cache *pages, uint64_t ino, uint64_t version,
		     uint64_t description);
void page_cache_use(struct page_cache *pages, uint64_t ino,
		    uint64_t description);

/* For a drop that no request waits for (invalidate.h): the file has this
 * version, and the last such drop was for seen_index. False: ask again in a
 * moment.
 *
 * The kernel ignores a reply to GETATTR that a drop overtakes, so that read(2)
 * would end at the old size. A program is most likely to read right after a
 * change, and then the kernel drops the pages itself. So the drop waits for the
 * second look, and beyond it while the kernel follows further changes. */
bool page_cache_may_drop(struct page_cache *pages, uint64_t ino,
			 uint64_t version, uint64_t seen_index);

/* Calls done(ctx) when the kernel has no page older than this version: at once,
 * or from another thread after a drop. Does not wait. */
void page_cache_refresh(struct page_cache *pages, uint64_t ino,
			uint64_t version, page_cache_done *done, void *ctx);

#endif
