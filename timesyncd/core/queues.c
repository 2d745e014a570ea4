/* Estimates the mean queueing delay of each direction, from how far each
 * measured point lies from the line through its two neighbours. */
#include "timesyncd/core/queues.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"

/* A point's distance from the line through its two neighbours is its "bend".
 * With exponential queueing delays, the median bend is this multiple of the
 * mean delay. */
#define MEDIAN_BEND 0.67
/* The two directions' queues are compared only after this many bends were
 * measured. */
#define BENDS_LEAST 8u
/* The two directions' queues count as different if the logarithm of their ratio
 * exceeds this value divided by sqrt(n), where n is the number of bends. That
 * is four sigmas: for equal queues, the logarithm has a sigma of about 2.5 /
 * sqrt(n). */
#define BEYOND_CHANCE 10.0
/* The least mean queue that is reported. A smaller value would show only the
 * noise of the timestamps. */
#define QUEUE_LEAST_NS 500.0

/* Uses Hoare's selection algorithm (quickselect). */
int64_t queues_median(const int64_t *values, uint32_t count)
{
	int64_t v[QUEUES_POINTS];
	int middle = (int)(count / 2), low = 0, high = (int)count - 1;

	CHECK(count >= 1 && count <= QUEUES_POINTS);
	memcpy(v, values, count * sizeof(*v));
	while (low < high) {
		int64_t pivot = v[middle];
		int i = low, k = high;

		while (i <= k) {
			while (v[i] < pivot)
				i++;
			while (v[k] > pivot)
				k--;
			if (i > k)
				break;

			int64_t held = v[i];

			v[i++] = v[k];
			v[k--] = held;
		}
		if (k < middle)
			low = i;
		if (i > middle)
			high = k;
	}
	return v[middle];
}

static int64_t bend_ns(const struct queues_point last[3])
{
	double span_ns = MAX((double)(last[2].at_ns - last[0].at_ns), 1);
	double share = (double)(last[1].at_ns - last[0].at_ns) / span_ns;

	return llround(fabs((double)(last[1].y_ns - last[0].y_ns) -
			    (double)(last[2].y_ns - last[0].y_ns) *
				    MIN(MAX(share, 0), 1)));
}

/* Adds a point to one direction, or replaces the last point unless is_new is
 * set, and updates the mean queue. `bends` is the number of values of bend_ns()
 * so far, including the one for this point. */
static void add_to(struct queues_way *way, struct queues_point point,
		   bool is_new, uint32_t bends)
{
	if (is_new) {
		way->last[0] = way->last[1];
		way->last[1] = way->last[2];
	}
	way->last[2] = point;
	if (bends == 0)
		return;
	way->bends_ns[(bends - 1) % QUEUES_POINTS] = bend_ns(way->last);

	int64_t median_ns =
		queues_median(way->bends_ns, MIN(bends, QUEUES_POINTS));

	way->mean_ns = MAX((double)median_ns / MEDIAN_BEND, QUEUE_LEAST_NS);
}

void queues_add(struct queues *queues, uint32_t number,
		struct queues_point upper, struct queues_point lower)
{
	uint32_t bends = number > 2 ? number - 2 : 0;

	add_to(&queues->upper, upper, number != queues->number, bends);
	add_to(&queues->lower, lower, number != queues->number, bends);
	queues->number = number;
	if (bends < BENDS_LEAST) {
		queues->lopsided = false;
		return;
	}

	/* The queues count as `lopsided` if their ratio exceeds `times`. Once
	 * they do, the threshold is lower (half, on a logarithmic scale), so
	 * that the result does not flap. */
	double times = exp(BEYOND_CHANCE / (queues->lopsided ? 2 : 1) /
			   sqrt(MIN(bends, QUEUES_POINTS)));
	double ratio = queues->upper.mean_ns / queues->lower.mean_ns;

	queues->lopsided = ratio > times || 1 / ratio > times;
}

/* A packet's delay is modelled as a fixed part plus a time in queues. The fixed
 * part has a normal prior, and the time in queues is exponential. The posterior
 * of the fixed part is then a shifted normal distribution, cut off at z.
 *
 * The result needs the ratio of the normal density at z to its integral up to
 * z. For z far below 0, both values underflow. Laplace's continued fraction
 * then gives the ratio.
 */
struct queues_posterior queues_posterior(double excess, double queue)
{
	const double z = excess - 1 / queue;

	if (z < -8) {
		const double rest = 2 / (-z + 3 / (-z + 4 / -z));
		const double queued = 1 / (-z + rest);

		return (struct queues_posterior){
			.mean = excess - queued,
			.variance = queued * (rest - queued),
			.score = -excess * excess / 2 -
				 log(sqrt(2 * M_PI) * (queued - z)),
		};
	}

	const double below = erfc(-z / M_SQRT2) / 2;
	const double mills = exp(-z * z / 2) / sqrt(2 * M_PI) / below;

	return (struct queues_posterior){
		.mean = 1 / queue - mills,
		.variance = 1 - mills * (mills + z),
		.score = log(below) + (0.5 / queue - excess) / queue,
	};
}
