/* The layout of the log on disk, raftfs-wal(5): headers, marks and records,
 * encoded and decoded without I/O.
 *
 * A record has two checksums. The running sum (`sum`) continues that of the
 * previous record, and covers all content. So nothing can be missing or changed
 * in a row of good records. The place sum covers the head, the log's id, the
 * segment and the offset. It verifies a head by itself, so the heads after
 * damage still show what the log held. It also makes a misdirected write
 * invalid at any other place.
 */
#ifndef RAFTFS_RAFTD_DISK_WAL_FORMAT_H
#define RAFTFS_RAFTD_DISK_WAL_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "raftd/core/raft.h"

#define WAL_PAGE_BYTES	      4096u
#define WAL_DATA_OFFSET	      (3 * WAL_PAGE_BYTES)
#define WAL_RECORD_HEAD_BYTES 48u
#define WAL_BODY_BYTES_MAX    (4u * 1024 * 1024)
/* The least size of a segment. Any record fits into a segment of this size. */
#define WAL_SEGMENT_BYTES_MIN (2ull * WAL_BODY_BYTES_MAX)

#define WAL_HEADER_MAGIC 0x57534652u /* "RFSW" */
#define WAL_MARK_MAGIC	 0x4d534652u /* "RFSM" */
#define WAL_VERSION	 2u
#define WAL_HEADER_BYTES 64u
#define WAL_MARK_BYTES	 64u
#define WAL_NAME_BYTES	 32
#define WAL_PATH_BYTES	 512
#define WAL_BATCHES	 32768u /* batch numbers wrap around at this value */

enum wal_record_type {
	WAL_ENTRY = 1,
	WAL_TRUNCATE = 2, /* entries from index on are void */
	WAL_RESET = 3,	  /* a snapshot at index replaced all entries */
};

struct wal_header {
	uint64_t log_id;
	uint64_t seq;
	/* The offset at which the previous segment ended; 0 if there is
	 * none. */
	uint64_t prev_end;
	uint32_t prev_sum;   /* the running checksum at that offset */
	uint64_t last_index; /* the log's last index when this segment began */
	/* Of all entries written before this segment began, the one with the
	 * highest term and index. */
	struct raft_floor latest;
};

struct wal_mark_image {
	uint64_t count;
	uint64_t durable; /* the offset up to which the segment is synced */
	/* Of all entries written before the offset `durable`, the one with the
	 * highest term and index. */
	struct raft_floor latest;
};

/* Where a record lies: in which log, in which segment (seq), and at which
 * offset. */
struct wal_place {
	uint64_t log_id;
	uint64_t seq;
	uint64_t offset;
};

/* The head of a record. The records written with one sync are a batch. Batch
 * numbers rise by one, so a later batch proves that an earlier one was
 * durable. */
struct wal_record {
	uint32_t sum;
	uint32_t body_bytes;
	enum wal_record_type type;
	unsigned int kind;
	unsigned int batch;
	bool batch_ends; /* this is the last record of its batch */
	struct raft_snapshot_meta at; /* its index, term and stamp */
};

void wal_segment_name(uint64_t seq, char name[WAL_NAME_BYTES]);

/* Returns the later of two entries in log order: by term, then by index. */
struct raft_floor wal_later(struct raft_floor a, struct raft_floor b);

/* *sum gets the header's checksum, from which the records' running sum
 * starts. */
void wal_header_encode(const struct wal_header *header,
		       uint8_t image[WAL_HEADER_BYTES], uint32_t *sum);
/* Returns VERSION for another layout, and CORRUPT for a bad header. */
RFS_MUST_USE enum rfs_err
wal_header_decode(const uint8_t image[WAL_HEADER_BYTES],
		  struct wal_header *header, uint32_t *sum);

void wal_mark_encode(uint64_t log_id, uint64_t seq,
		     const struct wal_mark_image *mark,
		     uint8_t image[WAL_MARK_BYTES]);
/* Decodes a mark, which records how far a segment is synced. Returns CORRUPT
 * unless the image is a mark of this very segment and slot (1 or 2). */
RFS_MUST_USE enum rfs_err wal_mark_decode(const uint8_t image[WAL_MARK_BYTES],
					  uint64_t log_id, uint64_t seq,
					  unsigned int slot,
					  struct wal_mark_image *mark);
/* A mark records how far a segment is synced. A segment has two slots for
 * marks. Returns the slot, 1 or 2, for the mark with the number `count`. The
 * slot is also the mark's offset in pages. */
unsigned int wal_mark_slot(uint64_t count);

/* Bytes a record with that body takes. */
size_t wal_record_bytes(uint32_t body_bytes);

/* Returns the length of the record whose head is at `head`. */
size_t wal_record_bytes_at(const uint8_t *head);

/* These three write one record of wal_record_bytes() at `to`; a truncation and
 * a reset have no body. wal_write() adds the checksums. They may be called on
 * any thread. */
void wal_encode_entry(const struct raft_entry *entry, uint8_t *to);
void wal_encode_truncate(uint64_t from_index, uint8_t *to);
void wal_encode_reset(const struct raft_snapshot_meta *meta, uint8_t *to);

/* Returns the running checksum of a whole record. It continues `sum`, the
 * running checksum of the previous record. */
uint32_t wal_record_sum(uint32_t sum, const uint8_t *record, size_t bytes);
/* Sets the batch and both checksums of a whole record. Returns the new running
 * sum. */
uint32_t wal_record_seal(uint32_t sum, const struct wal_place *place,
			 unsigned int batch, bool batch_ends, uint8_t *record,
			 size_t bytes);
/* Decodes the head at `at`. Returns false unless the head is valid for this
 * place, and the whole record fits into `bytes`. */
bool wal_record_head(const uint8_t *at, uint64_t bytes,
		     const struct wal_place *place, struct wal_record *head);

#endif
