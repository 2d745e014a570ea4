/* The state of an open log, for the files that implement wal.h. */
#ifndef RAFTFS_RAFTD_STORE_WAL_STATE_H
#define RAFTFS_RAFTD_STORE_WAL_STATE_H

#include "raftd/store/wal_format.h"

/* A segment has the last word on the entries from first_index on, until a later
 * segment has. Earlier ones may hold entries there that were truncated. */
struct wal_span {
	uint64_t first_index;
	bool restarts; /* no entry of an earlier segment counts */
};

struct wal_segment {
	uint64_t seq;
	uint64_t bytes;
	uint64_t last_index;	  /* highest ever written in it; 0: all void */
	struct wal_header header; /* log_id 0: not known */
	uint64_t end;		  /* of its records; 0: still the active one */
	uint32_t end_chain;
	struct wal_span span;
};

/* The durable part of a segment. */
struct wal_extent {
	uint64_t seq;
	struct wal_header header; /* log_id 0: not known */
	uint64_t log_id;
	uint64_t end;
	uint32_t end_chain; /* of the record that ends there */
	bool live;	    /* more may follow */
	struct wal_span span;
};

/* The end of the good part of a log. offset 0: not even in the first segment,
 * whose header is bad. */
struct wal_end {
	size_t segment; /* position in wal->segments */
	uint64_t offset;
	uint32_t chain;
	unsigned int batch; /* of the last record */
	bool batch_ends;
};

struct wal {
	char dir[WAL_PATH_BYTES - WAL_NAME_BYTES];
	int dir_fd;
	uint64_t log_id;
	uint64_t segment_bytes; /* of new ones */
	uint64_t last_index;
	struct raft_floor promised; /* the latest entry ever, in log order */

	struct wal_segment *segments; /* oldest first; the last is active */
	size_t segment_count;

	int fd; /* the active segment's */
	uint64_t active_bytes;
	uint64_t at;	  /* end of what was written */
	uint64_t durable; /* end of what was synced */
	struct raft_floor durable_promised;
	uint64_t marked; /* what the newest mark says */
	uint64_t mark_count;
	uint64_t sync_count;
	uint32_t chain;	    /* sum of the last record, or of the header */
	unsigned int batch; /* the next one */

	int spare_fd;	     /* -1: none */
	bool spare_named;    /* it has its number, but no header yet */
	bool wrapping;	     /* wal_wrap() has begun, and found no room */
	size_t sealed_bytes; /* of the batch that found no room */

	bool damaged; /* wal_mend() is due: the log is good up to here */
	struct wal_end end;
};

/* A record of that type and index was added to the segment. */
void wal_span_follow(struct wal_span *span, enum wal_record_type type,
		     uint64_t index);

/* Erase marks and first records of a used segment, and with `header` that too.
 * Its other records are not valid under another number. Syncs. IO, NOSPC. */
RFS_MUST_USE enum rfs_err wal_erase(int fd, bool header);

/* The file was renamed by wal_wrap(): empty it and write its new header, whose
 * sum is *chain. IO, NOSPC; errno is left. */
RFS_MUST_USE enum rfs_err wal_renumber(const struct wal *wal, int fd,
				       const struct wal_header *header,
				       uint32_t *chain);

/* Of segment i, as of the last sync. */
struct wal_extent wal_extent_of(const struct wal *wal, size_t i);
size_t wal_segments(const struct wal *wal);
/* Write both marks anew. IO (logged), final; NOSPC. */
RFS_MUST_USE enum rfs_err wal_remark(struct wal *wal);

/* IO, NOSPC; errno is left. */
RFS_MUST_USE enum rfs_err wal_pwrite(int fd, const void *data, size_t bytes,
				     uint64_t at);
/* Everything written is durable when it returns OK. IO (logged), final. NOSPC:
 * what was written since the sync before must be written again. */
RFS_MUST_USE enum rfs_err wal_sync(struct wal *wal);
/* Give the spare a name and a header; it is the active segment then. NOSPC:
 * call again; IO (logged), final. */
RFS_MUST_USE enum rfs_err wal_activate_spare(struct wal *wal,
					     const struct wal_header *header);

#endif
