/* Computes percentiles of many durations in little memory. It uses a histogram
 * in which each bucket is a quarter larger than the one before, so a result is
 * at most 25 % too high. */
#ifndef RAFTFS_COMMON_LATENCY_H
#define RAFTFS_COMMON_LATENCY_H

#include <stdint.h>

/* Nodes send bucket numbers to each other, so the buckets' edges must not
 * change. */
#define LATENCY_BUCKETS 256

struct latency {
	/* When count reaches twice this value, all counts are halved, so that
	 * old samples fade. 0 keeps all. */
	uint64_t window;
	uint64_t count;
	uint64_t sum_ns;
	uint64_t in_bucket[LATENCY_BUCKETS];
};

/* A negative duration counts as 0. */
void latency_add(struct latency *latency, int64_t duration_ns);

/* Returns a percentile, given in thousandths, as the upper edge of its bucket;
 * 0 if nothing was added. */
int64_t latency_percentile_ns(const struct latency *latency,
			      unsigned int permille);

/* Like latency_percentile_ns(), but ignores the single longest duration,
 * because one outlier shows nothing. Returns 0 if fewer than two were added. */
int64_t latency_high_ns(const struct latency *latency, unsigned int permille);

/* Returns how many durations were shorter than limit_ns. The count is exact if
 * limit_ns is a power of two. */
uint64_t latency_count_below(const struct latency *latency, uint64_t limit_ns);

/* Removes the samples of `earlier`, an older copy of this histogram, so that
 * only those added since remain. latency->window must be 0. */
void latency_subtract(struct latency *latency, const struct latency *earlier);

#endif
