/* The safety margin that every lease needs because hosts' clocks run at
 * different rates (CONSENSUS.md, I19).
 *
 * Each host's raw clock (CLOCK_MONOTONIC_RAW) is assumed to run within 10 % of
 * true time. So one clock counts at least 9/11 of what another counts. Either
 * the holder of a lease shortens it by that margin, or the grantor waits
 * longer. Neither needs to measure a rate.
 */
#ifndef RAFTFS_COMMON_OSCILLATOR_H
#define RAFTFS_COMMON_OSCILLATOR_H

#include <stdint.h>

/* Returns the least time that passes on any other host's clock while `ns` pass
 * on one host's clock. */
static inline int64_t oscillator_least_ns(int64_t ns)
{
	return ns / 5 * 4;
}

/* Returns the most time that passes on any other host's clock while `ns` pass
 * on one host's clock. */
static inline int64_t oscillator_most_ns(int64_t ns)
{
	return ns + (ns + 3) / 4;
}

#endif
