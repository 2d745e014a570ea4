/* How long a sync of the log takes at present, for the status.
 *
 * A percentile shows a slow disk late, and long after it has recovered. Here a
 * sync counts while it is still under way, so a disk that hangs is seen too. A
 * single slow sync is forgotten when it ends.
 *
 * Pure; begins as zeros. Not thread-safe.
 */
#ifndef RAFTFS_RAFTD_DISK_SYNCTIME_H
#define RAFTFS_RAFTD_DISK_SYNCTIME_H

#include <stdint.h>

#include "common/units.h"

/* The duration of the last sync is forgotten this long after that sync ended.
 */
#define SYNCTIME_KEPT_NS (60 * NS_PER_SEC)

struct synctime {
	int64_t began_raw_ns; /* start of the running sync; 0 if none runs */
	int64_t ended_raw_ns;
	int64_t last_ns;
	int64_t before_last_ns;
};

void synctime_begin(struct synctime *time, int64_t now_raw_ns);
/* Records the end of a sync. Does nothing if no sync is under way. */
void synctime_end(struct synctime *time, int64_t now_raw_ns);

/* Returns how long a sync takes at present; 0 if that is not known. */
int64_t synctime_now_ns(const struct synctime *time, int64_t now_raw_ns);

#endif
