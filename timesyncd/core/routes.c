/* The cheapest partition of round trips into runs, by dynamic programming. */
#include "timesyncd/core/routes.h"

#include <math.h>
#include <sys/param.h>

#include "common/check.h"

/* Costs are negative logarithms of likelihoods. One late exchange costs less
 * than a cut, however late it is. Two late exchanges can cost more. */
#define LATE_COST 8.0
#define CUT_COST  12.0

/* The cheapest partition of the first n round trips: its cost, and the first
 * index and the median of its last run. */
struct partition {
	double cost;
	uint32_t first;
	int64_t median_ns;
};

static void insert(int64_t *sorted_ns, uint32_t count, int64_t trip_ns)
{
	for (; count > 0 && sorted_ns[count - 1] > trip_ns; count--)
		sorted_ns[count] = sorted_ns[count - 1];
	sorted_ns[count] = trip_ns;
}

/* The scatter is normal near and below the median, and exponential far above.
 */
static double cost_of_run(const int64_t *trips_ns, uint32_t count,
			  int64_t median_ns, double jitter_ns)
{
	double cost = CUT_COST;

	for (uint32_t i = 0; i < count; i++) {
		const double jitters =
			(double)(trips_ns[i] - median_ns) / jitter_ns;

		cost += jitters < 0 ? jitters * jitters / 2
				    : MIN(jitters * jitters / (jitters + 2),
					  LATE_COST);
	}
	return cost;
}

void routes_find(const int64_t *trips_ns, uint32_t count, double jitter_ns,
		 int64_t *usual_ns)
{
	struct partition best[ROUTES_TRIPS + 1] = {0}; /* indexed by n */
	int64_t sorted_ns[ROUTES_TRIPS] = {0};

	CHECK(count <= ROUTES_TRIPS);
	for (uint32_t end = 1; end <= count; end++) {
		best[end].cost = INFINITY;
		for (uint32_t length = 1; length <= end; length++) {
			struct partition trial = {.first = end - length};

			insert(sorted_ns, length - 1, trips_ns[trial.first]);
			trial.median_ns = sorted_ns[(length - 1) / 2];
			trial.cost = best[trial.first].cost +
				     cost_of_run(sorted_ns, length,
						 trial.median_ns, jitter_ns);
			if (trial.cost < best[end].cost)
				best[end] = trial;
		}
	}
	for (uint32_t end = count; end > 0; end = best[end].first)
		for (uint32_t i = best[end].first; i < end; i++)
			usual_ns[i] = best[end].median_ns;
}
