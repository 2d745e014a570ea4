/* Makes the kernel drop cached pages of an older version of a file before a
 * program can read them (M4, MOUNT.md).
 *
 * The kernel sends GETATTR before each read(2), and drops its pages if a reply
 * has a new modification time or size. That misses two cases: the kernel takes
 * the time from a reply to SETATTR without comparing it, and a writer can set
 * the time back. So the mount records what each reply tells the kernel, and
 * drops the pages itself when the kernel cannot notice a new version.
 *
 * The kernel's last page of a file has zeros behind the end, and a buffered
 * append puts its data at the end that the kernel knows. Neither is the file's
 * content once another node has appended. So these pages must be gone before
 * the kernel's size covers them (M6; MOUNT.md, "Files that grow"). Most appends
 * have direct_io, and put nothing into the kernel's pages.
 *
 * Only a reply lowers the kernel's size, and the kernel may ignore any reply.
 * The kernel must not fill the range between the file's real end and its own
 * larger size with zeros (M7; MOUNT.md, "Files that shrink").
 *
 * A drop waits for the READs and WRITEs of those pages, which need free
 * workers. So one thread, the dropper, does all drops, and sends the replies
 * that wait for them.
 *
 * A file under a directory delegation (deleg.h), which only this mount writes,
 * has version 0. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_PAGE_CACHE_H
#define RAFTFS_CLIENT_MOUNT_CACHE_PAGE_CACHE_H

#include "client/mount/cache/inodes.h"
#include "client/mount/base/worker_thread.h"
#include "common/units.h"

#define PAGE_CACHE_VERSION_UNKNOWN UINT64_MAX

typedef void page_cache_done(void *ctx);

/* The longest time that a FUSE worker waits for the thread that drops the
 * kernel's pages. That thread in turn waits at most this long for an append
 * that is under way. Both waits can depend on a READ that waits for a commit.
 */
#define PAGE_CACHE_WAIT_NS NS_PER_SEC
/* How long the mount allows for a buffered write(2) to send its first request
 * after it has begun. That request is a GETXATTR, and is said to "announce" the
 * write. */
#define PAGE_CACHE_ANNOUNCE_NS (2 * NS_PER_MS)
/* How long the mount assumes that a program may need, after a reply, until it
 * runs again and the kernel has acted on that reply. */
#define PAGE_CACHE_RUN_NS (50 * NS_PER_MS)

struct page_cache_range {
	uint64_t offset;
	uint64_t bytes; /* 0 means up to the end of the file */
};

/* The notifications that make the kernel drop pages of a file, or raise its
 * size. Both functions wait for locked pages. They also make the kernel ignore
 * the attributes in replies to earlier requests. */
struct page_cache_kernel {
	void (*drop)(void *ctx, uint64_t ino, struct page_cache_range range);
	void (*raise_size)(void *ctx, uint64_t ino, uint64_t size);
	void *ctx;
};

struct page_cache {
	struct inodes *inodes;
	struct page_cache_kernel kernel;
	/* wait_ns, announce_ns and run_ns are the PAGE_CACHE_* constants above,
	 * except in tests. */
	int64_t wait_ns;
	int64_t announce_ns;
	int64_t run_ns;
	pthread_mutex_t lock;
	pthread_cond_t job_ended;
	/* The jobs that wait for the thread `dropper`, protected by `lock`. The
	 * list is bounded: each FUSE request, and each change of an open file,
	 * adds at most one job. */
	struct page_cache_job *waiting;
	struct worker_thread dropper;
};

void page_cache_init(struct page_cache *pages, struct inodes *inodes,
		     const struct page_cache_kernel *kernel);
/* Starts the thread that drops pages now, before the process may run out of
 * threads. Call it only after fork(2). */
void page_cache_start(struct page_cache *pages);
/* Call after the unmount. Waiting and later jobs end without dropping pages. */
void page_cache_stop(struct page_cache *pages);

enum page_cache_state {
	/* The pages are current, or the kernel will drop them because of a
	 * reply. */
	PAGE_CACHE_RIGHT,
	/* The pages are old. Call page_cache_refresh() before a read may go
	 * on. */
	PAGE_CACHE_OLD,
	/* The cached pages are out of date, but the caller must not drop them.
	 * The reply has a new file size, which makes the kernel drop them
	 * itself. After a drop by the caller, the kernel would ignore the reply
	 * and miss that size. */
	PAGE_CACHE_RESIZED,
	/* The reply would raise the size that the kernel knows. If a program
	 * can read the file, call page_cache_refresh() before the reply.
	 * Otherwise call page_cache_resize(). */
	PAGE_CACHE_GROWN,
};

/* The request that a reply with attributes answers. */
enum page_cache_request {
	/* A SETATTR. The kernel always accepts the attributes in its reply, and
	 * does not compare them with the old ones. */
	PAGE_CACHE_SETATTR,
	/* A request that names the file by its path. The kernel may check
	 * permissions with the reply. stat(2) returns the size in the reply
	 * even if the kernel does not store the reply's attributes. */
	PAGE_CACHE_BY_NAME,
	/* A GETATTR that the kernel sends for read(2), write(2) or lseek(2).
	 * These calls then use the file size that the kernel has stored. */
	PAGE_CACHE_BY_DESCRIPTOR,
};

/* Records that the kernel waits for the file's attributes. Call it at a GETATTR
 * for an open descriptor, before the mount fetches the attributes. */
void page_cache_expect_reply(struct page_cache *pages, uint64_t ino);

/* Call before each reply with attributes. Records them, and returns the state
 * of the kernel's pages. */
enum page_cache_state page_cache_tell(struct page_cache *pages, pid_t thread,
				      const struct raftfs_attr *attr,
				      enum page_cache_request request);

/* Lets the kernel keep its pages of a file that only this mount has changed
 * after `version`. The kernel would drop them if it saw a new modification
 * time. So if the pages are current, this function replaces that time in *attr
 * by the one that the kernel knows. Returns false if the pages may be older
 * than `version`; the caller must then refresh them before the reply. */
bool page_cache_keep(struct page_cache *pages, uint64_t version,
		     struct raftfs_attr *attr);

/* Records that the kernel gets the size in *attr by a reply or by O_TRUNC, so
 * that this module need not send it by a notification. */
void page_cache_resize(struct page_cache *pages,
		       const struct raftfs_attr *attr);

/* Records that buffered appends are likely to come. Call it for an OPEN with
 * O_APPEND and without direct_io. */
void page_cache_expect_append(struct page_cache *pages, uint64_t ino);

/* Call at an OPEN; `version` is the file's present version. Returns true if the
 * kernel may keep the file's cached pages. After false, the reply makes the
 * kernel drop them. The mount knows that this has happened when the first READ
 * of this open file arrives. `description` is the open file's number; numbers
 * begin at 1 and are never reused. */
bool page_cache_open(struct page_cache *pages, uint64_t ino, uint64_t version,
		     uint64_t description);

/* Call for each READ before fetching its data. `end` is the offset at which the
 * READ ends. */
void page_cache_read(struct page_cache *pages, uint64_t ino,
		     uint64_t description, uint64_t end);

struct page_cache_short_read {
	uint64_t ino;
	uint64_t version; /* the file's version; 0 if unknown */
	uint64_t offset;
	uint64_t asked_bytes;
	uint64_t bytes;
};

/* Call for a READ that fills the kernel's page cache and has reached the end of
 * the file. Returns true if the READ may get a short reply. Returns false if
 * the READ must fail instead. That is so if the kernel believes that the file
 * is longer, and would show zeros after the real end (M7). Only read-ahead
 * fails in this way, so no program gets the error. */
bool page_cache_may_end(struct page_cache *pages,
			const struct page_cache_short_read *read);

/* Is the file shorter than the kernel has been told? */
bool page_cache_is_shorter(struct page_cache *pages,
			   const struct raftfs_attr *attr);

/* Returns true if a reply is about to lower the file size that the kernel
 * knows. If the mount dropped the file's pages now, the kernel would ignore
 * that reply. */
bool page_cache_is_shrinking(struct page_cache *pages,
			     const struct raftfs_attr *attr);

/* Returns true if the thread of invalidate.h should now drop the pages of a
 * file that another host has changed. After false, that thread asks again in a
 * moment. `version` is the file's present version. seen_index is the log index
 * of the change for which the thread last dropped the pages.
 *
 * A drop makes the kernel ignore the reply to a GETATTR that is under way, and
 * read(2) would then end at the old size. That is most likely right after a
 * change, when programs read the file; such a read makes the kernel drop the
 * pages itself. So the first call for a change returns false. Later calls also
 * return false while the file keeps changing and the kernel notices each change
 * itself.
 */
bool page_cache_may_drop(struct page_cache *pages, uint64_t ino,
			 uint64_t version, uint64_t seen_index);

/* The state that a refresh must reach: the kernel has no page older than
 * `version`, and knows a file size of at least `size`. */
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

/* Brings the kernel's cache to the goal, without waiting. When the goal is
 * reached, done(ctx) is called unless it is NULL, either at once or from
 * another thread. Returns false, and does nothing, if memory runs out. */
bool page_cache_refresh(struct page_cache *pages, struct page_cache_goal goal,
			page_cache_done *done, void *ctx);

/* Schedules a refresh of the kernel's pages and size, but only if the kernel's
 * size is smaller than the file's. Does not wait. This serves sendfile(2),
 * mappings and other readers that do not ask for the size. */
void page_cache_follow_size(struct page_cache *pages,
			    const struct raftfs_attr *attr);

/* Schedules a drop of all pages of a file, because they show data that was
 * lost. Does not wait. */
void page_cache_discard(struct page_cache *pages, uint64_t ino);

/* Brings the kernel's cache to the goal, and waits for that up to
 * PAGE_CACHE_WAIT_NS. page_cache_announce() and page_cache_wrote() may block
 * too, while pages are dropped. */

void page_cache_await(struct page_cache *pages, struct page_cache_goal goal);

/* Makes the kernel write and drop its pages in the range. Returns false if that
 * takes longer than PAGE_CACHE_WAIT_NS. */
RFS_MUST_USE bool page_cache_write_back(struct page_cache *pages, uint64_t ino,
					struct page_cache_range range);

/* A file's attributes in the kernel; all zero if that lacks the inode. */
struct page_cache_belief {
	uint64_t size;
	bool has_set_gid;
	bool is_executable;
};
struct page_cache_belief page_cache_belief(struct page_cache *pages,
					   uint64_t ino);

/* Call at the GETXATTR that the kernel sends at the start of a buffered
 * write(2), before it touches any page (record.h). If an append is expected and
 * the kernel has cached the file's last page, this function drops the file's
 * pages. is_alone says that no other host can write the file now. */
void page_cache_announce(struct page_cache *pages, pid_t thread, uint64_t ino,
			 bool is_alone);

struct page_cache_write {
	uint64_t ino;
	uint64_t offset; /* where the kernel has put the data */
	uint64_t bytes;
	bool is_append;
	/* More of the same write(2) may follow (record_may_go_on()). */
	bool may_go_on;
	bool has_reader; /* the file is open for reading */
};

/* Records a buffered WRITE, and drops the pages that an append may have made
 * wrong. Call it once a READ would find the data, and before the reply. */
void page_cache_wrote(struct page_cache *pages,
		      const struct page_cache_write *write);

/* Like page_cache_wrote(), for the last part of a write with direct_io, which
 * touches no page. Calls done(ctx) when the reply may be sent, either at once
 * or from another thread. Returns false if memory runs out. */
bool page_cache_wrote_direct(struct page_cache *pages,
			     const struct page_cache_write *write,
			     page_cache_done *done, void *ctx);

/* Call before the error reply to a buffered WRITE. The kernel may keep the
 * refused bytes in its pages, so those pages must be dropped. Does not wait. */
void page_cache_write_failed(struct page_cache *pages, uint64_t ino);

#endif
