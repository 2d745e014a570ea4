/* The log's writer thread: group commit beside the loop.
 *
 * The loop adds records to a batch; the thread writes a batch with one sync
 * while the next one gathers, and reports how far the disk got. Nothing here
 * blocks the loop. A sync that failed ends the process: what is on the disk is
 * unknown then, and must be read anew.
 *
 * Space: one spare segment is kept ready (backlog.h). When none can be made, a
 * checkpoint must free a segment before the active one ends. Close to that end
 * disk_is_full() turns true, so that the loop refuses proposals; the room left
 * is for what Raft itself must write. When not even that room can be written
 * (copy on write, quota), the batch under way waits, and the disk counts as full
 * as well.
 */
#ifndef RAFTFS_RAFTD_STORE_DISK_H
#define RAFTFS_RAFTD_STORE_DISK_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/latency.h"
#include "common/os/work.h"
#include "raftd/core/raft.h"
#include "raftd/store/wal.h"

#define DISK_RESERVE_BYTES (1024u * 1024)

struct backlog; /* raftd/store/backlog.h */
struct disk;
struct wal_extent; /* raftd/store/wal_state.h */

struct disk_status {
	uint64_t sync_count;
	int64_t sync_now_ns; /* synctime.h */
	uint64_t wal_bytes;
	uint64_t queued_bytes; /* not durable yet */
	bool full;
	int64_t sync_p50_ns; /* a batch: write and sync */
	int64_t sync_p99_ns;
	struct latency syncs;
};

/* Durable up to and including the entry (index, term), never one that was
 * truncated since. Called on the loop. */
typedef void disk_persisted(void *ctx, uint64_t index, uint64_t term);

/* wal is owned from here, also on NULL (no thread or memory; logged). */
struct disk *disk_new(struct ev_loop *ev, struct work_pool *worker,
		      struct wal *wal, disk_persisted *persisted, void *ctx);

/* New entries are written at the end of the loop's turn, after the first messages
 * to peers were sent; disk_begin() starts writing at once. */
void disk_begin(struct disk *disk);

/* In the order of the calls. Copied. */
void disk_truncate(struct disk *disk, uint64_t from_index);
void disk_reset(struct disk *disk, const struct raft_snapshot_meta *meta);
void disk_append(struct disk *disk, const struct raft_entry *entries,
		 uint32_t count);
/* Entries up to here may leave the log, even before what was added is written. */
void disk_compact(struct disk *disk, uint64_t index);

struct backlog *disk_backlog(struct disk *disk);

/* Only a checkpoint can give the log more room. */
bool disk_needs_checkpoint(struct disk *disk);
/* So many bytes of records can be appended without waiting for space. */
bool disk_has_room(struct disk *disk, uint64_t bytes);
/* It has no room for DISK_RESERVE_BYTES, or for what it has last refused. */
bool disk_is_full(struct disk *disk);
/* Bytes that may still be appended without waiting for space. */
uint64_t disk_room_bytes(struct disk *disk);
void disk_get_status(struct disk *disk, struct disk_status *status);

/* The first segment behind `seq`, and what of it is durable; false: none. */
bool disk_extent_after(struct disk *disk, uint64_t seq,
		       struct wal_extent *extent);
/* A mark of the live segment has gone bad: write both anew, soon. */
void disk_remark(struct disk *disk);

/* A sync failed, here or elsewhere on the log: that is final. Any thread. */
void disk_die(void) __attribute__((noreturn));

/* Make durable what was added, then stop. disk may be NULL. Free the worker
 * first. */
void disk_free(struct disk *disk);

#endif
