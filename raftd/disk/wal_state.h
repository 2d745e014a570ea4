/* The state of an open log, for the files that implement wal.h. */
#ifndef RAFTFS_RAFTD_DISK_WAL_STATE_H
#define RAFTFS_RAFTD_DISK_WAL_STATE_H

#include "raftd/disk/wal_format.h"

/* The entries for which a segment has the valid copies: those from first_index
 * on, up to the span of a later segment. Earlier segments may still hold
 * truncated entries with these indexes. */
struct wal_span {
	uint64_t first_index;
	/* The segment has a reset, so no entry of an earlier segment counts. */
	bool restarts;
};

struct wal_segment {
	uint64_t seq;
	uint64_t bytes;
	/* The highest index ever written in the segment; 0 if a reset voided
	 * all of it. */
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
	unsigned int batch; /* of the last record */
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
	uint64_t marked; /* the offset in the newest mark */
	uint64_t mark_count;
	uint64_t sync_count;
	uint32_t sum;	    /* sum of the last record, or of the header */
	unsigned int batch; /* the number of the next batch */

	int spare_fd; /* -1 if there is no spare */
	/* The spare was renamed to its segment number, but has no header
	 * yet. */
	bool spare_named;
	bool wrapping; /* wal_wrap() has begun, and found no room */
	/* The size of the batch that has its checksums but found no room; 0 if
	 * there is none. */
	size_t sealed_bytes;

	/* wal_mend() must be called. The log is good up to `end`. */
	bool damaged;
	struct wal_end end;
};

/* A record of that type and index was added to the segment. */
void wal_span_follow(struct wal_span *span, enum wal_record_type type,
		     uint64_t index);

/* Erases the marks and the first records of a used segment, and also its header
 * if `header` is true. Then syncs the file. The other records need no erasing,
 * because they are invalid under another segment number. Errors are IO and
 * NOSPC. */
RFS_MUST_USE enum rfs_err wal_erase(int fd, bool header);

/* Empties a file that wal_wrap() has renamed, and writes its new header. *sum
 * gets the header's checksum. Errors are IO and NOSPC, and leave errno set. */
RFS_MUST_USE enum rfs_err wal_renumber(const struct wal *wal, int fd,
				       const struct wal_header *header,
				       uint32_t *sum);

/* Returns the extent of segment i, as of the last sync. */
struct wal_extent wal_extent_of(const struct wal *wal, size_t i);
size_t wal_segments(const struct wal *wal);
/* Writes both marks again. May return NOSPC. After IO (logged), the caller must
 * exit. */
RFS_MUST_USE enum rfs_err wal_remark(struct wal *wal);

/* Errors are IO and NOSPC, and leave errno set. */
RFS_MUST_USE enum rfs_err wal_pwrite(int fd, const void *data, size_t bytes,
				     uint64_t at);
/* All that was written is durable when OK is returned. After NOSPC, all that
 * was written since the previous sync must be written again. After IO (logged),
 * the caller must exit. */
RFS_MUST_USE enum rfs_err wal_sync(struct wal *wal);
/* Gives the spare a name and a header, which makes it the active segment. After
 * NOSPC, call it again. After IO (logged), the caller must exit. */
RFS_MUST_USE enum rfs_err wal_activate_spare(struct wal *wal,
					     const struct wal_header *header);

#endif
