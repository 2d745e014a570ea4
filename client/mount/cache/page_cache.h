/* The kernel's pages of a file are dropped before a program can read them, if
 * the file has a later version (M4, docs/SAFETY.md).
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
 * Version 0 is that of a held file (holding.h), which only this mount writes.
 * Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_PAGE_CACHE_H
#define RAFTFS_CLIENT_MOUNT_CACHE_PAGE_CACHE_H

#include "client/mount/cache/inodes.h"
#include "client/mount/file/flusher.h"
#include "common/list.h"

#define PAGES_VERSION_UNKNOWN UINT64_MAX

typedef void pages_done(void *ctx);

struct pages {
	struct inodes *inodes;
	/* Make the kernel drop all pages of an inode, and wait for that. */
	void (*drop)(void *ctx, uint64_t ino);
	void *ctx;
	pthread_mutex_t lock;
	struct list waiting; /* under lock; at most one for each request */
	struct writeback dropper;
};

void pages_init(struct pages *pages, struct inodes *inodes,
		void (*drop)(void *ctx, uint64_t ino), void *ctx);
/* Finishes what waits. Later drops are done by their callers. */
void pages_stop(struct pages *pages);

enum pages_state {
	PAGES_RIGHT, /* current, or the kernel drops them because of a reply */
	PAGES_OLD,   /* call pages_refresh() before a read is let through */
	/* Old, but the kernel must get this reply for its size, and ignores a
	 * reply that a drop overtakes. It drops the pages for a new size. */
	PAGES_RESIZED,
};

/* Call before each reply with attributes. compared: the kernel compares them
 * with those it has, as it does for all requests but SETATTR. */
enum pages_state pages_tell(struct pages *pages, const struct raftfs_attr *attr,
			    bool compared);

/* For an OPEN of a file that has this version now. True: the kernel may keep
 * its pages. Otherwise it drops them, which is certain once the new description
 * is used: descriptions are numbered from 1, and a number is not used again. */
bool pages_open(struct pages *pages, uint64_t ino, uint64_t version,
		uint64_t description);
void pages_use(struct pages *pages, uint64_t ino, uint64_t description);

/* For a drop that no request waits for (watch.h): the file has this version,
 * and the last such drop was for seen_index. False: ask again in a moment.
 *
 * The kernel ignores a reply to GETATTR that a drop overtakes, so that read(2)
 * would end at the old size. A program is most likely to read right after a
 * change, and then the kernel drops the pages itself. So the drop waits for the
 * second look, and beyond it while the kernel follows further changes. */
bool pages_may_drop(struct pages *pages, uint64_t ino, uint64_t version,
		    uint64_t seen_index);

/* Calls done(ctx) when the kernel has no page older than this version: at once,
 * or from another thread after a drop. Does not wait. */
void pages_refresh(struct pages *pages, uint64_t ino, uint64_t version,
		   pages_done *done, void *ctx);

#endif
