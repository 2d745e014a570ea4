/* Points from which a reader of the log can compute cluster time.
 *
 * Entries carry stamps, and only storaged knows the shift. It reports a point
 * every few entries. raftd keeps them unread while it has those entries, so
 * that `raftfs log` needs no storaged.
 */
#ifndef RAFTFS_RAFTD_TIMEPOINTS_H
#define RAFTFS_RAFTD_TIMEPOINTS_H

#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"

#define TIMEPOINTS_BYTES_MAX 1024u /* of a point */
#define TIMEPOINTS_CHOSEN    3

/* In order of their index. All zero: empty. */
struct timepoints {
	struct timepoint *first;
};

void timepoints_fini(struct timepoints *points);

/* Copy the point as of entry `index`; the log begins at first_index. A point
 * that is known, too large or finds no memory is left out. */
void timepoints_add(struct timepoints *points, uint64_t first_index,
		    uint64_t index, struct bytes image);

/* The last point before entry first_index, the one after that, and the newest,
 * as far as they exist. Returns their number. Valid until the next call. */
size_t timepoints_choose(struct timepoints *points, uint64_t first_index,
			 struct bytes chosen[TIMEPOINTS_CHOSEN]);

#endif
