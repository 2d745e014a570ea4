/* The log's writer thread: group commit beside the loop.
 *
 * The loop adds records to a batch; the thread writes a batch with one sync
 * while the next one gathers, and reports how far the disk got. Nothing here
 * blocks the loop. A sync that failed ends the process: the disk's content is
 * then unknown, and must be read again.
 *
 * Space: one spare segment is kept ready (backlog.h). When none can be made, a
 * checkpoint must free a segment before the active one ends. Close to that end
 * disk_is_full() turns true, so that the loop refuses proposals; the room left
 * is for what Raft itself must write. Copy on write or a quota may refuse a
 * write even to that room. The batch then waits, and the disk also counts as
 * full.
 */
#ifndef RAFTFS_RAFTD_DISK_DISK_H
#define RAFTFS_RAFTD_DISK_DISK_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/latency.h"
#include "common/os/work.h"
#include "raftd/core/raft.h"
#include "raftd/disk/wal.h"

#define DISK_RESERVE_BYTES (1024u * 1024)

struct backlog; /* raftd/disk/backlog.h */
struct disk;
struct wal_extent; /* raftd/disk/wal_state.h */

struct disk_status {
	uint64_t sync_count;
	/* How long a sync takes at present (synctime.h); 0 if that is not
	 * known. */
	int64_t sync_now_ns;
	uint64_t wal_bytes;
	uint64_t queued_bytes; /* not durable yet */
	bool full;
	/* percentiles of the time to write and sync a batch */
	int64_t sync_p50_ns;
	int64_t sync_p99_ns;
	struct latency syncs;
};

/* Called on the loop when the log is durable up to and including the entry
 * (index, term). It never names an entry that was truncated since. */
typedef void disk_persisted(void *ctx, uint64_t index, uint64_t term);

/* Takes ownership of wal, even on failure. Returns NULL if no thread or memory
 * is available (logged). */
struct disk *disk_new(struct ev_loop *ev, struct work_pool *worker,
		      struct wal *wal, disk_persisted *persisted, void *ctx);

/* Starts writing the queued records at once. Without this call, they are
 * written at the end of the event loop's iteration, after the first messages to
 * peers were sent. */
void disk_begin(struct disk *disk);

/* These three queue a record for the log, in the order of the calls. Their
 * arguments are copied. */
void disk_truncate(struct disk *disk, uint64_t from_index);
void disk_reset(struct disk *disk, const struct raft_snapshot_meta *meta);
void disk_append(struct disk *disk, const struct raft_entry *entries,
		 uint32_t count);
/* Allows the log entries up to `index` to be deleted from the disk. The
 * deletion does not wait until the queued records are written. */
void disk_compact(struct disk *disk, uint64_t index);

struct backlog *disk_backlog(struct disk *disk);

/* Returns true if only a checkpoint can give the log more room. */
bool disk_needs_checkpoint(struct disk *disk);
/* Returns true if this many bytes of records can be appended without waiting
 * for space. */
bool disk_has_room(struct disk *disk, uint64_t bytes);
/* Returns true if there is no room for DISK_RESERVE_BYTES, or for the size that
 * disk_has_room() last refused. */
bool disk_is_full(struct disk *disk);
/* Bytes that may still be appended without waiting for space. */
uint64_t disk_room_bytes(struct disk *disk);
void disk_get_status(struct disk *disk, struct disk_status *status);

/* Gets the durable part of the first segment whose number is above `seq`.
 * Returns false if there is no such segment. */
bool disk_extent_after(struct disk *disk, uint64_t seq,
		       struct wal_extent *extent);
/* Makes the thread rewrite both marks of the active segment soon. A mark
 * records up to which offset the segment is synced. Call it when one of the
 * marks is damaged. */
void disk_remark(struct disk *disk);

/* Ends the process after a failed sync of the log, wherever it happened. May be
 * called on any thread. */
void disk_die(void) __attribute__((noreturn));

/* Makes the queued records durable, stops the thread and frees `disk`, which
 * may be NULL. Free the work pool given to disk_new() first. */
void disk_free(struct disk *disk);

#endif
