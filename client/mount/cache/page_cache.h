/* The kernel's pages of a file are dropped before a program can read them, if
 * the file has a later version (M4, MOUNT.md).
 *
 * The kernel sends GETATTR before each read(2), and drops its pages if a reply
 * has a new modification time or size. That misses two cases: it takes the time
 * from a reply to SETATTR without a comparison, and a writer can set the time
 * back. So the mount follows what each reply tells the kernel, and drops the
 * pages itself when the kernel cannot notice a new version.
 *
 * The kernel's last page of a file has zeros behind the end, and a buffered
 * append puts its data at the end that the kernel knows. Neither is the file's
 * content once another node has appended. So these pages must be gone before
 * the kernel's size covers them (M6; MOUNT.md, "Files that grow"). Most appends
 * have direct_io, and put nothing there.
 *
 * Only a reply lowers the kernel's size, and the kernel may ignore any reply.
 * It must not get zeros between the file's end and its own (M7; MOUNT.md,
 * "Files that shrink").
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
#include "common/units.h"

#define PAGE_CACHE_VERSION_UNKNOWN UINT64_MAX

typedef void page_cache_done(void *ctx);

/* A FUSE worker waits this long at most for the dropper, and the dropper for an
 * announced append. Both can be behind a READ that waits for a commit. */
#define PAGE_CACHE_WAIT_NS NS_PER_SEC
/* From the start of a write(2) until its announcement reaches the mount. */
#define PAGE_CACHE_ANNOUNCE_NS (2 * NS_PER_MS)
/* From a reply until its program has had a processor. */
#define PAGE_CACHE_RUN_NS (50 * NS_PER_MS)

struct page_cache_range {
	uint64_t offset;
	uint64_t bytes; /* 0: up to the end */
};

/* Both calls wait for locked pages. They make the kernel ignore the attributes
 * in replies to earlier requests. */
struct page_cache_kernel {
	void (*drop)(void *ctx, uint64_t ino, struct page_cache_range range);
	void (*raise_size)(void *ctx, uint64_t ino, uint64_t size);
	void *ctx;
};

struct page_cache {
	struct inodes *inodes;
	struct page_cache_kernel kernel;
	int64_t wait_ns; /* these three: the constants, except in tests */
	int64_t announce_ns;
	int64_t run_ns;
	pthread_mutex_t lock;
	pthread_cond_t job_ended;
	/* Under lock; at most one for each request and each change of an open
	 * file. */
	struct page_cache_job *waiting;
	struct worker_thread dropper;
};

void page_cache_init(struct page_cache *pages, struct inodes *inodes,
		     const struct page_cache_kernel *kernel);
/* Starts the dropper while threads can still be had. Not before fork(2). */
void page_cache_start(struct page_cache *pages);
/* When the kernel is gone. Waiting and later jobs end without a drop. */
void page_cache_stop(struct page_cache *pages);

enum page_cache_state {
	PAGE_CACHE_RIGHT, /* current, or the kernel drops them because of a
			     reply */
	PAGE_CACHE_OLD,	  /* call page_cache_refresh() before a read is let
			     through */
	/* Old, but the kernel must get this reply for its size, and ignores a
	 * reply that a drop overtakes. It drops the pages for a new size. */
	PAGE_CACHE_RESIZED,
	/* The reply would raise the kernel's size. If a program can read the
	 * file, refresh before the reply. Otherwise call page_cache_resize().
	 */
	PAGE_CACHE_GROWN,
};

/* The request that a reply with attributes answers. */
enum page_cache_request {
	/* The kernel always takes the reply, and compares nothing. */
	PAGE_CACHE_SETATTR,
	/* It may check permissions with the reply. stat(2) gets the size even
	 * if the kernel ignores the reply. */
	PAGE_CACHE_BY_NAME,
	/* GETATTR for read(2), write(2) or lseek(2), which then use the
	 * kernel's size. */
	PAGE_CACHE_BY_DESCRIPTOR,
};

/* For a GETATTR by descriptor, before the mount looks for the attributes. */
void page_cache_expect_reply(struct page_cache *pages, uint64_t ino);

/* Call before each reply with attributes. */
enum page_cache_state page_cache_tell(struct page_cache *pages, pid_t thread,
				      const struct raftfs_attr *attr,
				      enum page_cache_request request);

/* All changes of the file after this version came through this kernel. If its
 * pages are right, *attr gets the modification time that keeps them. False:
 * they may be older than that version; refresh them before the reply. */
bool page_cache_keep(struct page_cache *pages, uint64_t version,
		     struct raftfs_attr *attr);

/* The kernel gets this size without the dropper: by a reply, or by O_TRUNC. */
void page_cache_resize(struct page_cache *pages,
		       const struct raftfs_attr *attr);

/* For an OPEN with O_APPEND and without direct_io. */
void page_cache_expect_append(struct page_cache *pages, uint64_t ino);

/* For an OPEN of a file that has this version now. True: the kernel may keep
 * its pages. Otherwise it drops them, which is certain once the new description
 * is used: descriptions are numbered from 1, and a number is not used again. */
bool page_cache_open(struct page_cache *pages, uint64_t ino, uint64_t version,
		     uint64_t description);

/* For each READ up to the offset `end`, before it gets its data. */
void page_cache_read(struct page_cache *pages, uint64_t ino,
		     uint64_t description, uint64_t end);

struct page_cache_short_read {
	uint64_t ino;
	uint64_t version; /* of the file; 0: not known */
	uint64_t offset;
	uint64_t asked_bytes;
	uint64_t bytes;
};

/* For a READ into the kernel's pages that has found the file's end. False:
 * answer with an error. It is read-ahead, so no program gets that error. */
bool page_cache_may_end(struct page_cache *pages,
			const struct page_cache_short_read *read);

/* Is the file shorter than the kernel has been told? */
bool page_cache_is_shorter(struct page_cache *pages,
			   const struct raftfs_attr *attr);

/* Is a reply about to lower the kernel's size? A drop would void it. */
bool page_cache_is_shrinking(struct page_cache *pages,
			     const struct raftfs_attr *attr);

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

/* The kernel has no page older than the version, and at least the size. */
struct page_cache_goal {
	uint64_t ino;
	uint64_t version;
	uint64_t size;
};

static inline struct page_cache_goal
page_cache_goal_of(const struct raftfs_attr *attr)
{
	return (struct page_cache_goal){attr->ino, attr->version, attr->size};
}

/* Calls done(ctx), unless it is NULL, when the goal is reached: at once, or
 * from another thread. Does not wait. False: out of memory; nothing happens. */
bool page_cache_refresh(struct page_cache *pages, struct page_cache_goal goal,
			page_cache_done *done, void *ctx);

/* The same without done(), and only if the kernel's size is smaller: for
 * sendfile(2), mappings and others that do not ask for the size. */
void page_cache_follow_size(struct page_cache *pages,
			    const struct raftfs_attr *attr);

/* Has all pages dropped soon, because they show lost data. Does not wait. */
void page_cache_discard(struct page_cache *pages, uint64_t ino);

/* The next three functions wait for the dropper, up to PAGE_CACHE_WAIT_NS. */

void page_cache_await(struct page_cache *pages, struct page_cache_goal goal);

/* The kernel announces a buffered write(2), and has touched no page yet
 * (record.h). is_alone: no other host can write the file now. */
void page_cache_announce(struct page_cache *pages, pid_t thread, uint64_t ino,
			 bool is_alone);

struct page_cache_write {
	uint64_t ino;
	uint64_t offset; /* where the kernel has put the data */
	uint64_t bytes;
	bool is_append;
	bool may_go_on;	 /* as record_may_go_on() */
	bool has_reader; /* a description can read the file */
};

/* For a buffered WRITE: after a READ would find its data, and before its reply.
 */
void page_cache_wrote(struct page_cache *pages,
		      const struct page_cache_write *write);

/* The same for the last part of a write with direct_io, which touches no page.
 * Calls done(ctx) when the reply may be sent, as page_cache_refresh() does. */
bool page_cache_wrote_direct(struct page_cache *pages,
			     const struct page_cache_write *write,
			     page_cache_done *done, void *ctx);

/* For a buffered WRITE, before its error is sent. The kernel may keep the
 * refused bytes in its pages, so those are old. Does not wait. */
void page_cache_write_failed(struct page_cache *pages, uint64_t ino);

#endif
