/* When a disk or a quota counts as nearly full. */
#ifndef RAFTFS_COMMON_FULLNESS_H
#define RAFTFS_COMMON_FULLNESS_H

#include <stdint.h>

#define FULLNESS_NOTICE_PERCENT 85

/* Returns 0 for a limit of 0, which means no limit. */
static inline double fullness_percent(uint64_t used, uint64_t limit)
{
	return limit == 0 ? 0 : 100 * (double)used / (double)limit;
}

#endif
