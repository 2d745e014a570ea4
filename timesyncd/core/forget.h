/* Forgets measurements that no longer hold. */
#ifndef RAFTFS_TIMESYNCD_CORE_FORGET_H
#define RAFTFS_TIMESYNCD_CORE_FORGET_H

#include <stdint.h>

struct timesync;

/* Drops our last proven interval (the extrapolation), and the rate by which it
 * aged. */
void forget_truth(struct timesync *t);

/* Call when this node's raw clock has jumped or changed its rate. Drops all
 * measurements and counts a disruption. The published line may then jump. `why`
 * must be static text. */
void forget_clock(struct timesync *t, int64_t raw_ns, const char *why);

#endif
