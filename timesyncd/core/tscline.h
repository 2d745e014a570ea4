/* Describes CLOCK_MONOTONIC_RAW as a line over the time stamp counter (TSC),
 * with a proven error.
 *
 * Where the kernel's clock source is the TSC, raw time is a linear function of
 * the counter, but the kernel does not tell its rate. A reading of raw time
 * between two readings of the TSC gives a point of the line. Two points give
 * the rate, the more exactly the further they are apart.
 *
 * All readings lie on one line, so the ranges of rates that they allow
 * intersect. An empty intersection proves that the line has changed, for
 * example because the kernel changed its clock or the machine was restored. All
 * earlier readings are then dropped.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_TSCLINE_H
#define RAFTFS_TIMESYNCD_CORE_TSCLINE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

/* raw_ns was read after the TSC showed `before`, and not later than it showed
 * `after`. */
struct tscline_reading {
	uint64_t before, after;
	int64_t raw_ns;
};

/* Raw time as a linear function of the TSC. Rates are in units of 2^-64 ns per
 * cycle. They fit only if a cycle is shorter than a nanosecond, so the cycles
 * of a slow counter are multiplied by 2^shift. */
struct tscline {
	bool has_first;
	struct tscline_reading first;
	bool known; /* rate_low and rate_high are valid */
	uint64_t rate_low, rate_high;
	uint32_t shift;
	/* How often a reading contradicted the earlier ones. */
	uint32_t breaks;
};

/* At the counter value `base`, raw time is within error_ns of raw_ns. In each
 * cycle it rises by `rate`, plus or minus rate_error. */
struct tscline_point {
	uint64_t base;
	int64_t raw_ns;
	int64_t error_ns;
	uint64_t rate, rate_error;
	/* base and the rates refer to the counter shifted left by this. */
	uint32_t shift;
};

/* Forgets all readings and the rate, but keeps the counter line->breaks. */
void tscline_reset(struct tscline *line);

/* Adds a reading. Returns false if it does not lie on one line with the earlier
 * readings, which are then dropped. */
bool tscline_add(struct tscline *line, const struct tscline_reading *reading);

/* Fills *point with the conversion from the TSC to raw time, at a reading that
 * was just added. Returns RFS_ERR_BUSY if the rate is not known yet, or if the
 * reading was interrupted. */
RFS_MUST_USE enum rfs_err tscline_at(const struct tscline *line,
				     const struct tscline_reading *reading,
				     struct tscline_point *point);

#endif
