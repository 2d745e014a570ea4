/* The state of an open log, for the files that implement wal.h. */
#ifndef RAFTFS_RAFTD_DISK_WAL_STATE_H
#define RAFTFS_RAFTD_DISK_WAL_STATE_H

#include "raftd/disk/wal_format.h"

/* The range of log indexes that are read from one segment file. The range
 * begins at first_index, and ends where the next segment's range begins. An
 * earlier segment may still hold discarded entries with the same indexes. */
struct wal_span {
	uint64_t first_index;
	/* True if the segment has a WAL_RESET record, by which a snapshot
	 * replaced all entries. No entry of an earlier segment counts then. */
	bool restarts;
};

struct wal_segment {
	uint64_t seq;
	uint64_t bytes;
	/* The highest index ever written in the segment; 0 if a snapshot has
	 * since replaced all its entries. */
	uint64_t last_index;
	struct wal_header header; /* its log_id is 0 if it is not known */
	/* The offset at which the records end; 0 while the segment is
	 * active. */
	uint64_t end;
	uint32_t end_sum;
	struct wal_span span;
};

/* The durable part of a segment. */
struct wal_extent {
	uint64_t seq;
	struct wal_header header; /* its log_id is 0 if it is not known */
	uint64_t log_id;
	uint64_t end;
	uint32_t end_sum; /* the running checksum at `end` */
	bool live;	  /* this is the active segment, which may grow */
	struct wal_span span;
};

/* The end of the good part of a log. The offset is 0 if even the first
 * segment's header is bad. */
struct wal_end {
	size_t segment; /* position in wal->segments */
	uint64_t offset;
	uint32_t sum;
	/* the number of the last record's batch (one sync's records) */
	unsigned int batch;
	bool batch_ends;
};

struct wal {
	char dir[WAL_PATH_BYTES - WAL_NAME_BYTES];
	int dir_fd;
	uint64_t log_id;
	uint64_t segment_bytes; /* the size of new segments */
	uint64_t last_index;
	/* The latest entry ever written, by term and then index. */
	struct raft_floor latest;

	struct wal_segment *segments; /* oldest first; the last is active */
	size_t segment_count;

	int fd; /* the active segment's */
	uint64_t active_bytes;
	uint64_t at;	  /* end of what was written */
	uint64_t durable; /* end of what was synced */
	struct raft_floor durable_latest;
	/* The offset that the segment's newest mark records as synced. */
	uint64_t marked;
	uint64_t mark_count;
	uint64_t sync_count;
	uint32_t sum;	    /* checksum of the last record, or of the header */
	unsigned int batch; /* the number of the next batch */

	/* The file for the next segment (the spare); -1 if there is none. */
	int spare_fd;
	/* The spare was renamed to its segment number, but has no header
	 * yet. */
	bool spare_named;
	/* True if wal_wrap() has begun to reuse the only segment, but the disk
	 * had no room to finish. */
	bool wrapping;
	/* The size of the records that already have their checksums, but could
	 * not be written because the disk was full; 0 if there are none. */
	size_t sealed_bytes;

	/* wal_mend() must be called. The log is good up to `end`. */
	bool damaged;
	struct wal_end end;
};

/* Updates *span after a record of that type and index was added to the segment.
 */
void wal_span_follow(struct wal_span *span, enum wal_record_type type,
		     uint64_t index);

/* Prepares a used segment for reuse. Erases its first records and its marks,
 * which say how far it was synced. Also erases the header if `header` is true.
 * Then syncs the file. The other records need no erasing, because they are
 * invalid under another segment number. Errors are IO and NOSPC. */
RFS_MUST_USE enum rfs_err wal_erase(int fd, bool header);

/* Empties a file that wal_wrap() has renamed, and writes its new header. *sum
 * gets the header's checksum. Errors are IO and NOSPC, and leave errno set. */
RFS_MUST_USE enum rfs_err wal_renumber(const struct wal *wal, int fd,
				       const struct wal_header *header,
				       uint32_t *sum);

/* Returns the extent of segment i, as of the last sync. */
struct wal_extent wal_extent_of(const struct wal *wal, size_t i);
size_t wal_segments(const struct wal *wal);
/* Rewrites both marks of the active segment, which record how far it is synced.
 * May return NOSPC. After IO (logged), the caller must exit. */
RFS_MUST_USE enum rfs_err wal_remark(struct wal *wal);

/* Writes all the bytes at offset `at`. Errors are IO and NOSPC, and leave errno
 * set. */
RFS_MUST_USE enum rfs_err wal_pwrite(int fd, const void *data, size_t bytes,
				     uint64_t at);
/* Syncs the active segment. After NOSPC, all that was written since the
 * previous sync must be written again. After IO (logged), the caller must exit.
 */
RFS_MUST_USE enum rfs_err wal_sync(struct wal *wal);
/* Gives the prepared file (the spare) a segment's name and header, which makes
 * it the active segment. After NOSPC, call this again. After IO (logged), the
 * caller must exit. */
RFS_MUST_USE enum rfs_err wal_activate_spare(struct wal *wal,
					     const struct wal_header *header);

#endif
