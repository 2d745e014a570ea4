/* The margin of every lease for the rates of clocks (CONSENSUS.md, I19).
 *
 * Each raw clock runs within 10 % of true time, so one counts at least 9/11 of
 * what another counts. Either the holder of a lease shortens it, or the grantor
 * waits longer. Neither needs to measure a rate.
 */
#ifndef RAFTFS_COMMON_OSCILLATOR_H
#define RAFTFS_COMMON_OSCILLATOR_H

#include <stdint.h>

/* While one raw clock counts ns, every other raw clock counts at least this. */
static inline int64_t oscillator_least_ns(int64_t ns)
{
	return ns / 5 * 4;
}

/* While one raw clock counts ns, every other raw clock counts at most this. */
static inline int64_t oscillator_most_ns(int64_t ns)
{
	return ns + (ns + 3) / 4;
}

#endif
