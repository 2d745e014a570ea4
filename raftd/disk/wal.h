/* The log on disk: segments of checksummed records, raftfs-wal(5).
 *
 *	segment   page 0: header   pages 1, 2: marks   then records
 *	record    48 bytes of head, the body, padding to 8
 *
 * A new segment is either a reused one (backlog.h), or is first filled with
 * zeros. So a commit overwrites blocks that exist: one fdatasync() and no
 * metadata.
 *
 * Every checksum (sum) continues the one before it (record on record, first
 * record on header, header on the last record of the segment before), and the
 * header holds the random id of this log. So a record that was misdirected,
 * belongs to another log or survived a cut cannot pass for the next one. A
 * second sum verifies a record's head by itself, but only at its own place.
 *
 * A mark, in a page of its own, says up to which offset the log was synced, and
 * which entry was the latest by then. A bad record is damage if it lies before
 * that offset, or if a record of a later batch follows it. wal_open() then
 * reports the floor, the latest entry that was ever durable. wal_mend() cuts
 * the log once the caller has saved the floor. Any other bad record is a torn
 * tail, which was never acknowledged, and is cut. The mark catches up when the
 * log is idle (wal_mark()). Only before that can damage to the very last write
 * be taken for a torn tail.
 *
 * Threads: one at a time, except where a function says otherwise.
 */
#ifndef RAFTFS_RAFTD_DISK_WAL_H
#define RAFTFS_RAFTD_DISK_WAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "raftd/core/raft.h"
#include "raftd/disk/wal_format.h"

struct wal;

/* The content of the log: entries in order and without gap. The caller of
 * wal_open() owns it; the entries' data lives in `buffers`. */
struct wal_log {
	uint64_t log_id;
	/* The snapshot that last replaced all entries of the log; index 0 if
	 * there was none. */
	struct raft_snapshot_meta base;
	/* The index of entries[0]. If there are no entries, the index that the
	 * next one gets. */
	uint64_t first_index;
	struct raft_entry *entries;
	uint64_t entry_count;
	uint8_t **buffers;
	size_t buffer_count;
	/* Bytes of an unfinished last write that were cut off, or 0. */
	uint64_t cut_bytes;
	/* True if damage has destroyed records after `entries`. Call
	 * wal_mend(). */
	bool damaged;
	/* If damaged: the latest entry that was ever durable; index 0 if there
	 * was none. */
	struct raft_floor floor;
};

/* Facts about the log that its owner keeps elsewhere; all zero if there are
 * none. */
struct wal_known {
	uint64_t log_id;
	/* The last entry that a durable snapshot covers. Damage to entries up
	 * to there loses nothing. */
	struct raft_snapshot_meta covered;
	/* If earlier damage has destroyed entries that are not all back yet:
	 * the last entry that was durable before that damage. */
	struct raft_floor floor;
};

/* Open the log in directory `dir` (which exists), or start one there with its
 * first segment written out. Everything returned in *log is durable.
 *
 *   segment_bytes  of new segments; at least WAL_SEGMENT_BYTES_MIN, a multiple
 *                  of WAL_PAGE_BYTES
 *
 * Damage is logged by file and offset. When log->damaged says that something
 * was lost, nothing has been changed yet: make log->floor durable elsewhere,
 * then wal_mend(), before anything is written.
 *
 * CORRUPT: the log is damaged, and its floor cannot be found (logged). VERSION:
 * not a log of this version. NOSPC: no room for the first segment. IO (logged),
 * NOMEM.
 */
RFS_MUST_USE enum rfs_err wal_open(const char *dir, uint64_t segment_bytes,
				   const struct wal_known *known,
				   struct wal **wal, struct wal_log *log);
/* Durably cuts a damaged log to the part that wal_open() returned. The process
 * may be killed at any point: the next wal_open() finds either the damage or
 * the cut log. Errors are IO (logged), NOSPC and NOMEM. */
RFS_MUST_USE enum rfs_err wal_mend(struct wal *wal);
/* Records in the segment how far it is synced, and closes the log. wal may be
 * NULL. */
void wal_close(struct wal *wal);
void wal_log_free(struct wal_log *log);

/* Appends whole records and makes them durable. It writes the checksums into
 * `records`. *done_bytes is how much of `records` is durable, always whole
 * records.
 *
 * FULL: the rest needs a new segment, and there is no spare. Call
 * wal_give_spare(), and then call again with the rest. NOSPC: the disk or a
 * quota is full. Call again later with the rest, unchanged. IO (logged): the
 * caller must exit, because a sync that failed in this way must not be retried.
 */
RFS_MUST_USE enum rfs_err wal_write(struct wal *wal, uint8_t *records,
				    size_t bytes, size_t *done_bytes);

/* Creates a spare, the file for the log's next segment: fills it with zeros,
 * syncs it and names it "spare". The caller owns *fd. Any thread may call this,
 * but only one at a time. Errors are NOSPC and IO (logged). */
RFS_MUST_USE enum rfs_err wal_create_spare(const char *dir,
					   uint64_t segment_bytes, int *fd);
/* Hands a spare to the log, which then owns fd. The log must not have a spare
 * already. */
void wal_give_spare(struct wal *wal, int fd);
bool wal_has_spare(const struct wal *wal);

/* Returns how many more bytes of records the log can take before it needs
 * another segment file from wal_give_spare(). */
uint64_t wal_room_bytes(const struct wal *wal);

/* Updates the mark, which records how far the active segment is synced. Call it
 * when the log is idle. *synced tells whether that took a sync. After IO
 * (logged), the caller must exit. After NOSPC, the next sync writes the mark.
 */
RFS_MUST_USE enum rfs_err wal_mark(struct wal *wal, bool *synced);

/* Takes the oldest segment out of the log if it holds only entries up to
 * compact_to, and returns false otherwise. The caller then owns the file, and
 * may remove such files with wal_remove_segment(), oldest first. */
bool wal_drop_segment(struct wal *wal, uint64_t compact_to, uint64_t *seq);
/* Removes the file of segment number `seq`. Any thread may call this. Returns
 * IO on failure (logged). */
RFS_MUST_USE enum rfs_err wal_remove_segment(const char *dir, uint64_t seq);

/* Empties the log's only segment and reuses it under the next number. This is
 * for a disk that has no room for another segment. Returns NOENT unless that
 * segment is half full and holds only entries up to compact_to. After NOSPC,
 * the next write finishes the work. After IO (logged), the caller must exit. */
RFS_MUST_USE enum rfs_err wal_wrap(struct wal *wal, uint64_t compact_to);

/* Syncs of the log so far. */
uint64_t wal_syncs(const struct wal *wal);

/* Returns the total size of the log's segments. The file that is prepared for
 * the next segment does not count. */
uint64_t wal_bytes(const struct wal *wal);

#endif
