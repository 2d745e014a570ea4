/* Reading the durable log back from the disk while it is in use, and putting
 * right what has gone bad there.
 *
 * Data that was read or written recently is in the page cache, which hides
 * damage; so each range is dropped from the cache before it is read. Records are
 * judged as at a start. A bad one is rewritten in its place from entries the
 * caller still has: they are the right ones if and only if the chain of sums
 * then fits what follows.
 *
 * Threads: any, for what the writer has declared durable. Everything may block.
 */
#ifndef RAFTFS_RAFTD_STORE_WAL_SCRUB_H
#define RAFTFS_RAFTD_STORE_WAL_SCRUB_H

#include "raftd/store/wal.h"
#include "raftd/store/wal_state.h"

#define WAL_SCRUB_BYTES (256u * 1024) /* read in one go */

/* How far a scrub of one segment has come. All zero: at its start. */
struct wal_cursor {
	uint64_t offset; /* the next record; 0: header and marks */
	uint32_t chain;
	uint64_t last_index; /* of the log there */
	unsigned int batch;
	bool lost; /* what is at offset is given up: find the next good head */
};

/* Look at the next part of a segment, and move the cursor behind what is good;
 * at extent->end all was.
 *
 * CORRUPT: what is at the cursor is bad, or cannot be read (logged). NOENT: the
 * segment is gone. IO: it cannot be opened (logged). NOMEM. */
RFS_MUST_USE enum rfs_err wal_scrub(const char *dir,
				    const struct wal_extent *extent,
				    struct wal_cursor *cursor);

/* Sees each record that the cursor has just passed. body NULL: it is the first
 * behind damage, and only its head is verified. */
struct wal_visitor {
	void (*visit)(void *ctx, const struct wal_record *head,
		      const uint8_t *body);
	void *ctx;
};

/* As wal_scrub() for the records of an open segment, but through the page
 * cache. */
RFS_MUST_USE enum rfs_err wal_walk(const char *dir, int fd,
				   const struct wal_extent *extent,
				   struct wal_cursor *cursor,
				   const struct wal_visitor *visitor);

/* Put back the header. CORRUPT: what it should say is not known, or it cannot be
 * written (logged). NOSPC: another time. IO (logged): a sync failed, final. */
RFS_MUST_USE enum rfs_err wal_rewrite_header(const char *dir,
					     const struct wal_extent *extent);

/* Put back records at the cursor. `records`: whole entries in the order of the
 * log, as by wal_encode_entry(), more than may be needed; changed.
 * CORRUPT: they are not what stood there, or cannot be written (logged). NOSPC:
 * another time. IO (logged): a sync failed, final. */
RFS_MUST_USE enum rfs_err wal_rewrite(const char *dir,
				      const struct wal_extent *extent,
				      const struct wal_cursor *cursor,
				      uint8_t *records, size_t bytes);

#endif
