/* The state of a log that is being read at the start. It is shared by
 * wal_open.c (reads the records), wal_load.c (loads the files), wal_survey.c
 * (examines what follows damage) and wal_resume.c (prepares for writing). */
#ifndef RAFTFS_RAFTD_DISK_WAL_READ_H
#define RAFTFS_RAFTD_DISK_WAL_READ_H

#include "raftd/disk/wal.h"
#include "raftd/disk/wal_state.h"

/* One segment in memory; its bytes belong to the log's buffers. */
struct wal_image {
	char name[WAL_NAME_BYTES];
	uint64_t seq;
	uint8_t *data;
	uint64_t bytes;
	uint64_t used; /* only zeros follow from this offset on */
	/* why the header is bad; NULL if it is good */
	const char *header_fault;
	struct wal_header header;
	uint32_t sum; /* the header's checksum */
};

struct wal_reading {
	struct wal *wal;
	struct wal_log *log;
	const struct wal_known *known;
	struct wal_image *images; /* one for each of wal->segments */
	uint64_t capacity;	  /* entries allocated in log->entries */
	struct wal_end end;	  /* the end of the good part so far */
	uint64_t last_index;	  /* the log's last index at `end` */
};

/* wal_load.c: */

/* Fills wal->segments from the file names in the log's directory. Errors are IO
 * (logged) and NOMEM. */
RFS_MUST_USE enum rfs_err wal_list_segments(struct wal *wal);
/* Reads all segments and checks their headers. Unreadable sectors are filled
 * with bytes that are no valid record. Returns CORRUPT (logged) if no header is
 * good and the log's id is not known. Other errors are IO (logged), NOMEM and
 * VERSION (logged). */
RFS_MUST_USE enum rfs_err wal_load(struct wal_reading *reading);

/* wal_survey.c: */

/* The place of a record in a segment. */
struct wal_place wal_survey_place(const struct wal_reading *reading,
				  size_t segment, uint64_t offset);
/* Returns true if the bad record at reading->end, in the last segment, was once
 * durable. The only proof is a good record from a later write, because that
 * write began after the bad record was synced. */
bool wal_survey_was_durable(const struct wal_reading *reading);
/* Returns the offset up to which a torn write may have left bytes after
 * reading->end. Returns 0 if all that follows is old content, from before the
 * file was reused as this segment. */
uint64_t wal_survey_torn_end(const struct wal_reading *reading);
/* Gets the newest readable mark of the last segment. A mark records how far the
 * segment was synced. *mark is all zero if none was written yet. Returns NOENT
 * if the only mark is bad, and CORRUPT if both are. */
RFS_MUST_USE enum rfs_err wal_survey_mark(const struct wal_reading *reading,
					  struct wal_mark_image *mark);
/* Finds the floor: the latest entry that was ever durable. It examines all that
 * is still readable after the damage at reading->end. Returns CORRUPT if the
 * floor cannot be known. */
RFS_MUST_USE enum rfs_err wal_survey_floor(const struct wal_reading *reading,
					   struct raft_floor *floor);
/* The log is damaged at reading->end. This function looks for a later place
 * from which reading can continue, and stores it in *at. A snapshot must cover
 * every entry before that place, so that the damage loses nothing. *last_index
 * gets the index of the last entry before that place. Returns false if there is
 * no such place. */
bool wal_survey_resume(const struct wal_reading *reading, struct wal_end *at,
		       uint64_t *last_index);

/* wal_resume.c: */

/* Makes the last segment, which is good up to reading->end, the active one.
 * Records that are not proved to be durable are written again and synced, and
 * an unfinished last write is cut off. After IO (logged), the caller must exit.
 * Other errors are NOSPC (logged) and NOMEM. */
RFS_MUST_USE enum rfs_err wal_resume(struct wal_reading *reading);

/* Returns true if all the bytes are zero. */

bool wal_all_zero(const uint8_t *data, uint64_t bytes);

#endif
