/* Forgets measurements that no longer hold. */
#ifndef RAFTFS_TIMESYNCD_CORE_FORGET_H
#define RAFTFS_TIMESYNCD_CORE_FORGET_H

#include <stdint.h>

struct timesync;

/* Drops the extrapolation, and the rate by which it aged. */
void forget_truth(struct timesync *t);

/* This node's raw clock is not what it was: nothing measured against it holds,
 * and the published line may have to jump. why: static text. */
void forget_clock(struct timesync *t, int64_t raw_ns, const char *why);

#endif
