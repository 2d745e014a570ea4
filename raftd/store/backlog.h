/* Segments that a checkpoint covers, and the spare that is made of them.
 *
 *	spare -> in the log -> in the backlog -> spare, or removed
 *
 * The backlog serves members that lag. A start reads only the names of its
 * files. The oldest one that nobody needs becomes the next spare, so a log in
 * steady use takes no new space or inode, and writes no zeros. If no new spare
 * can be made, the oldest is taken although it is needed (D13).
 *
 * Threads: the loop's, which never blocks after backlog_new(). Files are
 * changed on the worker, one at a time.
 */
#ifndef RAFTFS_RAFTD_STORE_BACKLOG_H
#define RAFTFS_RAFTD_STORE_BACKLOG_H

#include <ev.h>

#include "common/os/work.h"
#include "raftd/store/wal_state.h"

struct backlog;

/* Keep the entries from an index on, within two limits. */
struct backlog_claim {
	uint64_t index;	     /* UINT64_MAX: none */
	uint64_t bytes_max;  /* of the backlog */
	uint64_t free_bytes; /* that the file system must have left */
};

/* A segment stays while one claim holds. */
struct backlog_policy {
	struct backlog_claim absent;
	struct backlog_claim catching_up;
	/* Segments stay for reuse while all files together have at most this
	 * size, and absent.free_bytes are left. Three files always stay. */
	uint64_t pool_bytes;
	/* Both free_bytes contain this default of storage.reserve, and grow
	 * with it (common/os/cow.h). UINT64_MAX: the option is set. */
	uint64_t default_reserve_bytes;
};

/* The segment that has the last word on the entries index to last_index. */
struct backlog_place {
	struct wal_extent extent;
	uint64_t index;
	uint64_t last_index;
};

/* A spare as of wal_create_spare(), owned by the callee. -1: none can be made
 * now; it is tried again each second, and when a segment leaves the log. */
typedef void backlog_spare_made(void *ctx, int fd, enum rfs_err err);

/* wal is borrowed for the call. All is kept until a policy is set. */
struct backlog *backlog_new(struct ev_loop *ev, struct work_pool *worker,
			    const struct wal *wal, backlog_spare_made *made,
			    void *ctx);
/* Free the worker first. */
void backlog_free(struct backlog *backlog);

/* These segments have left the log, and those are in it now; oldest first. */
void backlog_follow(struct backlog *backlog, const struct wal_extent *left,
		    size_t left_count, const struct wal_extent *live,
		    size_t live_count);
/* One spare is made, however often this is called until then. */
void backlog_want_spare(struct backlog *backlog);
void backlog_set_policy(struct backlog *backlog,
			const struct backlog_policy *policy);

/* The first entry on the disk, in the backlog or in the log. */
uint64_t backlog_first_index(const struct backlog *backlog);
/* Find entry `index`, and those after it up to last_index at most. False: it is
 * before the first. */
bool backlog_find(const struct backlog *backlog, uint64_t index,
		  uint64_t last_index, struct backlog_place *place);
uint64_t backlog_bytes(const struct backlog *backlog);

/* Open a segment for reading, in the log or not. -1: it is gone. Any thread;
 * blocks. */
int backlog_open_segment(const char *dir, const struct wal_extent *extent);

#endif
