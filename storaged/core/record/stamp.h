/* Computes a file's mtime and ctime from the "stamp" of a write: the time at
 * which the mount accepted the write (rule Q4, MOUNT.md).
 *
 * A mount shows these times before the write is committed, and the state
 * machine sets them at the commit. Both use this function, so they agree.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_STAMP_H
#define RAFTFS_STORAGED_CORE_RECORD_STAMP_H

#include <stdint.h>

/* If a write's stamp is more than this ahead of the time of its log entry, the
 * mount's clock is wrong. */
#define STAMP_AHEAD_NS INT64_C(1000000000)

/* If a write's stamp is older than this at the commit, an outage has delayed
 * the write. A mount normally sends its data within 0.5 s. */
#define STAMP_LATE_NS INT64_C(1000000000)

struct stamp_times {
	int64_t mtime_ns;
	int64_t ctime_ns;
};

/* Returns a file's times after a write with this stamp. Concurrent writes
 * commit in any order, so the later time wins. An mtime after the ctime was set
 * by utimes(2), and is replaced. */
static inline struct stamp_times stamp_apply(struct stamp_times times,
					     int64_t stamp_ns)
{
	if (times.mtime_ns < stamp_ns || times.mtime_ns > times.ctime_ns)
		times.mtime_ns = stamp_ns;
	if (times.ctime_ns < stamp_ns)
		times.ctime_ns = stamp_ns;
	return times;
}

#endif
