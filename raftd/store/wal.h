/* The log on disk: segments of checksummed records, raftfs-wal(5).
 *
 *	segment   page 0: header   pages 1, 2: marks   then records
 *	record    48 bytes of head, the body, padding to 8
 *
 * A segment is a used one (backlog.h), or is written full of zeros first. So a
 * commit overwrites blocks that exist: one fdatasync() and no metadata.
 *
 * Every sum continues the one before it (record on record, first record on
 * header, header on the last record of the segment before), and the header
 * holds the random id of this log. So a record that was misdirected, belongs
 * to another log or survived a cut cannot pass for the next one. A second sum
 * lets a head be believed alone, but only in its own place.
 *
 * A mark, in a page of its own, says how far fdatasync() had returned, and what
 * was promised by then. A record that fails its sum before that point, or before
 * a record that was written after it was synced, is damage: wal_open() says what
 * was promised (the floor), and wal_mend() cuts the log once that is noted. Else
 * it is a torn tail, which nobody was promised, and is cut. The mark catches up
 * when the log is idle (wal_mark()); so only damage to the very last write, in
 * the moment before that, is taken for a torn one.
 *
 * Threads: one at a time, except where a function says otherwise.
 */
#ifndef RAFTFS_RAFTD_STORE_WAL_H
#define RAFTFS_RAFTD_STORE_WAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "raftd/core/raft.h"
#include "raftd/store/wal_format.h"

struct wal;

/* The content of the log: entries in order and without gap. The caller of wal_open()
 * owns it; the entries' data lives in `buffers`. */
struct wal_log {
	uint64_t log_id;
	struct raft_snapshot_meta base; /* of the last reset; index 0: none */
	uint64_t first_index;		/* of entries[0], or where it would be */
	struct raft_entry *entries;
	uint64_t entry_count;
	uint8_t **buffers;
	size_t buffer_count;
	uint64_t cut_bytes; /* of a torn tail; 0: clean */
	bool damaged; /* what followed these entries is gone: wal_mend() */
	struct raft_floor floor; /* then: the last entry that was promised;
				  * index 0: none ever was */
};

/* Facts about the log that its owner keeps elsewhere. All zero: none. */
struct wal_known {
	uint64_t log_id;
	struct raft_snapshot_meta covered; /* by a durable snapshot: damage to
					    * entries up to here costs nothing */
	struct raft_floor floor; /* of an earlier damage, still in force */
};

/* Open the log in directory `dir` (which exists), or start one there with its
 * first segment written out. Everything returned in *log is durable.
 *
 *   segment_bytes  of new segments; at least WAL_SEGMENT_BYTES_MIN, a multiple
 *                  of WAL_PAGE_BYTES
 *
 * Damage is logged by file and offset. When log->damaged says that something was
 * lost, nothing has been changed yet: make log->floor durable elsewhere, then
 * wal_mend(), before anything is written.
 *
 * CORRUPT: damage, and what was promised cannot be known (logged).
 * VERSION: not a log of this version. NOSPC: no room for the first segment.
 * IO (logged), NOMEM. */
RFS_MUST_USE enum rfs_err wal_open(const char *dir, uint64_t segment_bytes,
				   const struct wal_known *known,
				   struct wal **wal, struct wal_log *log);
/* Cut a damaged log to what wal_open() returned of it, durably. May be killed
 * at any point: the next wal_open() finds the damage again, or the log cut. IO
 * (logged), NOSPC, NOMEM. */
RFS_MUST_USE enum rfs_err wal_mend(struct wal *wal);
/* Marks what is durable. wal may be NULL. */
void wal_close(struct wal *wal);
void wal_log_free(struct wal_log *log);

/* Append whole records and make them durable. `records` is changed (sums).
 * *done_bytes: how much of it is durable, always whole records.
 * FULL: the rest needs a new segment and there is no spare: wal_give_spare(),
 * then call again with the rest. NOSPC: the disk is full, or a quota: nothing more
 * counts yet; call again later with the rest as it was left. IO (logged): final. A
 * descriptor that failed a sync otherwise is never tried again: the caller must
 * exit. */
RFS_MUST_USE enum rfs_err wal_write(struct wal *wal, uint8_t *records,
				    size_t bytes, size_t *done_bytes);

/* Make a spare segment: written out and synced under the name "spare". Any
 * thread, one at a time. NOSPC; IO (logged). *fd is owned by the caller. */
RFS_MUST_USE enum rfs_err wal_create_spare(const char *dir,
					   uint64_t segment_bytes, int *fd);
/* Hand it to the log, which owns fd from here. There must be none. */
void wal_give_spare(struct wal *wal, int fd);
bool wal_has_spare(const struct wal *wal);

/* Bytes of records that still fit without a new spare. */
uint64_t wal_room_bytes(const struct wal *wal);

/* Bring the mark up to date, for an idle log; *synced tells whether that took a
 * sync. IO (logged), final; NOSPC: the next sync will. */
RFS_MUST_USE enum rfs_err wal_mark(struct wal *wal, bool *synced);

/* Take the oldest segment out of the log if it holds nothing but entries up to
 * compact_to; false: none such. The file is then the caller's to remove with
 * wal_remove_segment(), oldest first. */
bool wal_drop_segment(struct wal *wal, uint64_t compact_to, uint64_t *seq);
/* Any thread. IO (logged). */
RFS_MUST_USE enum rfs_err wal_remove_segment(const char *dir, uint64_t seq);

/* Begin the only segment anew under the next number, if it is half full and
 * holds nothing but entries up to compact_to. This is for a log that can get no
 * spare. NOENT: not so. NOSPC: the next write goes on with it. IO (logged),
 * final. */
RFS_MUST_USE enum rfs_err wal_wrap(struct wal *wal, uint64_t compact_to);

/* Syncs of the log so far. */
uint64_t wal_syncs(const struct wal *wal);

/* Of all segments in the log, the spare not counted. */
uint64_t wal_bytes(const struct wal *wal);

#endif
