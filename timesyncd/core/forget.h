/* Forgets measurements that no longer hold. */
#ifndef RAFTFS_TIMESYNCD_CORE_FORGET_H
#define RAFTFS_TIMESYNCD_CORE_FORGET_H

#include <stdint.h>

struct timesync;

/* Drops t->truth, our last proven interval for the time, and the measured rate
 * by which that interval is extrapolated. */
void forget_truth(struct timesync *t);

/* Call when this node's raw clock has jumped or changed its rate. Drops all
 * measurements, and raises the disruption counter that readers see. The
 * published time may then jump. `why` must be static text. */
void forget_clock(struct timesync *t, int64_t raw_ns, const char *why);

#endif
