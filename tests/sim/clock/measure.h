/* The statistics of a run of the clock simulator: clock error, error bound,
 * packet rate and recovery time. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_MEASURE_H
#define RAFTFS_TESTS_SIM_CLOCK_MEASURE_H

#include <stdint.h>

#include "tests/sim/clock/scenario.h"

/* Sums over all seeds of a scenario. */
struct measure {
	double square_sum_us2;
	uint64_t error_count;
	double max_us;
	uint64_t checks, violations;
	/* The readings that missed the true time, on a node that could not know
	 * of a pause or of a step of its server yet. They are no violations. */
	uint64_t excused;
	double bound_sum_us;
	uint64_t bound_count;
	double packets_per_s; /* packets that one node sends */
	double requests_per_s;
	/* Requests per hour to the busiest server, including those at the
	 * start. */
	double pool_per_h;
	uint32_t runs;
	/* The slowest recovery from a fault; -1 if none was measured yet. */
	double recover_s;
	/* Seconds from the start until every node's error bound was below 1 ms.
	 */
	double usable_s;
	/* The number of clock readings that had no error bound, after the
	 * scenario's warm-up time. */
	uint64_t unusable;
};

void measure_init(struct measure *measure);

/* Runs a scenario with one seed, and adds its results to *measure. */
void measure_run(struct measure *measure, const struct scenario *scenario,
		 uint64_t seed, int tracing);

double measure_rms_us(const struct measure *measure);

#endif
