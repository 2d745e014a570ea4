/* Percentiles of many durations in little memory: a histogram whose buckets
 * grow by a quarter, so that an answer is at most 25 % high. */
#ifndef RAFTFS_COMMON_LATENCY_H
#define RAFTFS_COMMON_LATENCY_H

#include <stdint.h>

/* Nodes send the numbers of buckets to each other: the edges must stay. */
#define LATENCY_BUCKETS 256

struct latency {
	uint64_t window; /* forget: when twice as many were added, all counts
			  * are halved. 0: never */
	uint64_t count;
	uint64_t sum_ns;
	uint64_t in_bucket[LATENCY_BUCKETS];
};

/* A negative duration counts as 0. */
void latency_add(struct latency *latency, int64_t duration_ns);

/* The upper edge of the bucket below which `permille` of 1000 lie; 0 when
 * nothing was added. */
int64_t latency_percentile_ns(const struct latency *latency,
			      unsigned int permille);

/* The same, but never for the single longest: one accident shows nothing. 0
 * when fewer than two were added. */
int64_t latency_high_ns(const struct latency *latency, unsigned int permille);

/* How many were shorter than limit_ns; exact for a power of two. */
uint64_t latency_count_below(const struct latency *latency, uint64_t limit_ns);

/* Leave what was added since `earlier`, a copy of a histogram without window.
 */
void latency_subtract(struct latency *latency, const struct latency *earlier);

#endif
