/* Keeps the data that converts the time stamps of log entries into cluster
 * time, the time that users see.
 *
 * Cluster time is an entry's stamp plus an offset (the shift), which only
 * storaged knows. Every few entries, storaged reports the offset in a record
 * called a point. raftd keeps the points, without decoding them, as long as it
 * has those entries. So `raftfs log` can show times without storaged.
 */
#ifndef RAFTFS_RAFTD_TIMEPOINTS_H
#define RAFTFS_RAFTD_TIMEPOINTS_H

#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"

#define TIMEPOINTS_BYTES_MAX 1024u /* the largest size of one encoded point */
#define TIMEPOINTS_CHOSEN    3

/* A list of points, ordered by index. All zero is an empty list. */
struct timepoints {
	struct timepoint *first;
};

void timepoints_fini(struct timepoints *points);

/* Adds a copy of `image`, the point (time conversion) for log entry `index`.
 * The point is left out if it is known already or too large, or if memory is
 * short. first_index is the log's first entry; old points that the log no
 * longer needs are dropped. */
void timepoints_add(struct timepoints *points, uint64_t first_index,
		    uint64_t index, struct bytes image);

/* A point converts the timestamps of log entries into the time that users see.
 * This function chooses up to three points: the last one before the entry
 * first_index, the next one, and the newest one. Returns how many were chosen.
 * They are valid until the next call. */
size_t timepoints_choose(struct timepoints *points, uint64_t first_index,
			 struct bytes chosen[TIMEPOINTS_CHOSEN]);

#endif
