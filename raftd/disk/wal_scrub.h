/* Reads the durable log back from the disk while it is in use, and repairs
 * damage.
 *
 * Data that was read or written recently is in the page cache, which hides
 * damage; so each range is dropped from the cache before it is read. Records
 * are judged as at a start. A bad record is rewritten in place from entries
 * that the caller still has. They are the right entries if and only if the
 * running checksum then fits the records that follow.
 *
 * Threads: any, for what the writer has declared durable. Everything may block.
 */
#ifndef RAFTFS_RAFTD_DISK_WAL_SCRUB_H
#define RAFTFS_RAFTD_DISK_WAL_SCRUB_H

#include "raftd/disk/wal.h"
#include "raftd/disk/wal_state.h"

#define WAL_SCRUB_BYTES (256u * 1024) /* read in one go */

/* How far a scrub of one segment has come. It starts as all zero. */
struct wal_cursor {
	/* Offset of the next record to check; 0 if the segment's header and its
	 * sync marks must be checked first. */
	uint64_t offset;
	uint32_t sum;
	uint64_t last_index; /* the log's last index at that offset */
	unsigned int batch;
	/* True if the record at `offset` is damaged and is skipped. The scrub
	 * must then search for the next valid record head. */
	bool lost;
};

/* Checks the next part of a segment, and moves the cursor past the good
 * records. The whole segment is done when the cursor reaches extent->end.
 *
 * CORRUPT: the data at the cursor is bad, or cannot be read (logged). NOENT:
 * the segment is gone. IO: it cannot be opened (logged). NOMEM.
 */
RFS_MUST_USE enum rfs_err wal_scrub(const char *dir,
				    const struct wal_extent *extent,
				    struct wal_cursor *cursor);

/* visit() is called for each record that the cursor passes. body is NULL for
 * the first record after damage, of which only the head is verified. */
struct wal_visitor {
	void (*visit)(void *ctx, const struct wal_record *head,
		      const uint8_t *body);
	void *ctx;
};

/* Checks the next records of an open segment, calls the visitor for each, and
 * moves the cursor past them. Unlike wal_scrub(), it reads through the page
 * cache. */
RFS_MUST_USE enum rfs_err wal_walk(const char *dir, int fd,
				   const struct wal_extent *extent,
				   struct wal_cursor *cursor,
				   const struct wal_visitor *visitor);

/* Rewrites the segment's header. Returns CORRUPT if the right header is not
 * known, or cannot be written (logged). After NOSPC, try again later. After IO
 * (logged), a sync has failed and the caller must exit. */
RFS_MUST_USE enum rfs_err wal_rewrite_header(const char *dir,
					     const struct wal_extent *extent);

/* Rewrites the records at the cursor. `records` has whole entries in log order,
 * as wal_encode_entry() makes them. It may have more than are needed, and this
 * call changes it. Returns CORRUPT if they are not the records that stood
 * there, or cannot be written (logged). After NOSPC, try again later. After IO
 * (logged), a sync has failed and the caller must exit. */
RFS_MUST_USE enum rfs_err wal_rewrite(const char *dir,
				      const struct wal_extent *extent,
				      const struct wal_cursor *cursor,
				      uint8_t *records, size_t bytes);

#endif
