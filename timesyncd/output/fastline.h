/* The published clock as a line over the time stamp counter, for readers that
 * need not call anything: struct clock_tsc of shm/clockpage.h.
 *
 * The line exists only while the kernel's clock source is the invariant TSC,
 * which is checked once a second. The raw clock must also have been a linear
 * function of the TSC ever since (core/tscline.h). Each publication takes a new
 * pair of readings of TSC and raw clock. A line is valid for a few seconds, so
 * that readers return to the raw clock by themselves if timesyncd dies.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_FASTLINE_H
#define RAFTFS_TIMESYNCD_OUTPUT_FASTLINE_H

#include <stdbool.h>
#include <stdint.h>

#include "shm/clockpage.h"
#include "timesyncd/core/tscline.h"

struct fastline {
	bool invariant;
	/* the TSC was the clock source at the last check */
	bool is_clocksource;
	int clocksource_fd; /* -1 if the file is not open */
	int64_t looked_ns;
	struct tscline line;
};

/* Checks whether readers can compute the time directly from the TSC. If they
 * cannot, logs the reason. */
void fastline_init(struct fastline *fast);
void fastline_fini(struct fastline *fast);

/* Reads the TSC and the raw clock together. Adds to `sample`, which is about to
 * be published, the formula that converts the TSC to the time. */
void fastline_add(struct fastline *fast, struct clock_sample *sample);

/* The arithmetic of fastline_add(). `point` converts the TSC to raw time, and
 * the sample converts raw time to the published time. Stores the combination of
 * both in the sample, unless the sample has no bound at that point. */
void fastline_project(const struct tscline_point *point,
		      struct clock_sample *sample);

#endif
