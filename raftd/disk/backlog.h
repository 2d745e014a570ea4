/* The backlog: log segments that a checkpoint covers. The spare, which is the
 * log's next segment, is made from them.
 *
 *	spare -> in the log -> in the backlog -> spare, or removed
 *
 * The backlog serves members that lag. A start reads only the names of its
 * files. The oldest segment that nobody needs becomes the next spare, so a log
 * in steady use takes no new space or inode, and writes no zeros. If no new
 * spare can be made, the oldest segment is taken even if a member needs it,
 * because the log must go on without free space (D13).
 *
 * Call the functions on the loop's thread; none blocks after backlog_new().
 * Files are changed on the worker, one at a time.
 */
#ifndef RAFTFS_RAFTD_DISK_BACKLOG_H
#define RAFTFS_RAFTD_DISK_BACKLOG_H

#include <ev.h>

#include "common/os/work.h"
#include "raftd/disk/wal_state.h"

struct backlog;

/* A request to keep the old entries from an index on, within two limits of
 * space. */
struct backlog_claim {
	/* the first entry to keep; UINT64_MAX to keep none */
	uint64_t index;
	uint64_t bytes_max;  /* the most that the backlog may hold */
	uint64_t free_bytes; /* space that must stay free on the file system */
};

/* Says which old segments of the log to keep. A segment is kept as long as some
 * member still needs it. That member may be absent, or it may be catching up.
 */
struct backlog_policy {
	struct backlog_claim absent;
	struct backlog_claim catching_up;
	/* A limit for the total size of all segment files. Within this limit,
	 * segments that no member needs are kept for reuse, as long as the file
	 * system has absent.free_bytes free. Three files are always kept. */
	uint64_t pool_bytes;
	/* The default value of the option storage.reserve; UINT64_MAX if the
	 * user has set that option. This amount is a part of absent.free_bytes
	 * and of catching_up.free_bytes. On a copy-on-write file system, the
	 * backlog uses a larger amount in its place (common/os/cow.h). */
	uint64_t default_reserve_bytes;
};

/* A segment file, and the range of log entries to read from it. Other segments
 * may hold older entries with the same indexes, which a truncation has made
 * invalid. */
struct backlog_place {
	struct wal_extent extent;
	uint64_t index;
	uint64_t last_index;
};

/* Delivers a spare, a file that is ready to become the log's next segment. The
 * callee owns fd. fd is -1 if no spare can be made now. The backlog then tries
 * again each second, and when a segment leaves the log. */
typedef void backlog_spare_made(void *ctx, int fd, enum rfs_err err);

/* Creates the backlog, which keeps old segments of the log. `wal` is borrowed
 * for the call. No segment is removed before backlog_set_policy() is called. */
struct backlog *backlog_new(struct ev_loop *ev, struct work_pool *worker,
			    const struct wal *wal, backlog_spare_made *made,
			    void *ctx);
/* Frees the backlog. Free the work pool given to backlog_new() first. */
void backlog_free(struct backlog *backlog);

/* Tells the backlog that the log's segments have changed. `left` lists the
 * segments that have just left the log, and `live` those that are in it now.
 * Both are oldest first. */
void backlog_follow(struct backlog *backlog, const struct wal_extent *left,
		    size_t left_count, const struct wal_extent *live,
		    size_t live_count);
/* Asks for a spare, the file for the log's next segment. Repeated calls before
 * the delivery still make only one spare. */
void backlog_want_spare(struct backlog *backlog);
void backlog_set_policy(struct backlog *backlog,
			const struct backlog_policy *policy);

/* The first entry on the disk, in the backlog or in the log. */
uint64_t backlog_first_index(const struct backlog *backlog);
/* Finds the segment with entry `index`, and how many of the entries up to
 * last_index it holds. Returns false if `index` is before the first entry on
 * the disk. */
bool backlog_find(const struct backlog *backlog, uint64_t index,
		  uint64_t last_index, struct backlog_place *place);
uint64_t backlog_bytes(const struct backlog *backlog);

/* Opens a segment for reading, whether it is in the log or in the backlog.
 * Returns -1 if it is gone. It blocks, and may be called on any thread. */
int backlog_open_segment(const char *dir, const struct wal_extent *extent);

#endif
