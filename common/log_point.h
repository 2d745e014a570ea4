/* Names one entry of one history. Two logs that have parted can have the same
 * index, and even the same term, but not the same stamp too. */
#ifndef RAFTFS_COMMON_LOG_POINT_H
#define RAFTFS_COMMON_LOG_POINT_H

#include <stdint.h>

struct log_point {
	uint64_t index; /* 0: no entry */
	uint64_t term;
	int64_t stamp_ns;
};

#endif
