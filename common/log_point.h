/* Identifies one entry of the Raft log, even among logs that have diverged. Two
 * such logs can have entries with the same index and even the same term, but
 * the entries' timestamps differ. */
#ifndef RAFTFS_COMMON_LOG_POINT_H
#define RAFTFS_COMMON_LOG_POINT_H

#include <stdint.h>

struct log_point {
	uint64_t index; /* 0 for no entry */
	uint64_t term;
	int64_t stamp_ns;
};

#endif
