/* Finds changes of route by cutting a series of round trips into runs of
 * similar values. Dynamic programming finds the cuts with the least cost. */
#include "timesyncd/core/routes.h"

#include <math.h>
#include <sys/param.h>

#include "common/check.h"

/* The most that one slow round trip costs, and the cost of a cut, which stands
 * for a change of route. Costs are negative logarithms of likelihoods. One slow
 * round trip costs less than a cut, however slow it is. Two can cost more. */
#define LATE_COST 8.0
#define CUT_COST  12.0

/* The cheapest way to cut the first n round trips into runs, each of which
 * stands for one route. `first` is the index at which the last run begins, and
 * median_ns is that run's median. */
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

/* Returns the cost of treating these round trips as one route: CUT_COST, plus
 * the negative log-likelihood of their scatter. The scatter is modelled as
 * normal near and below the median, and as exponential far above. */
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
	/* best[n] is the cheapest way to cut the first n round trips into runs.
	 */
	struct partition best[ROUTES_TRIPS + 1] = {0};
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
