/* Estimates a peer's clock offset and drift. Each exchange gives an upper and a
 * lower limit for the offset (two "points"). Two parallel lines, the "walls",
 * are fitted to the tightest limits, and the estimate runs between them. The
 * fit also learns how long old points stay useful. See corridor.h. */
#include "timesyncd/core/corridor.h"

#include <math.h>

#include "timesyncd/core/queues.h"
#include "timesyncd/core/rate.h"
#include "timesyncd/core/sigma.h"

/* The least mean queueing delay that is assumed. Kernel timestamps have this
 * much noise on any network. */
#define QUEUE_LEAST_NS 200.0
/* The first guess of the mean queueing delay, as a fraction of the round trip.
 */
#define QUEUE_OF_DELAY	  0.05
#define QUEUE_FIRST_NS	  2000.0
#define QUEUE_GUESS_TRIPS 3.0
/* The "wander" is the random walk of a crystal's rate, per square root of a
 * second. These are its first guess and its limits. */
#define WANDER_FIRST_PPB 1.5
#define WANDER_LEAST_PPB 0.5
#define WANDER_MOST_PPB	 1000.0
#define WANDER_UP	 1.5
#define WANDER_DOWN	 0.985
/* The clock's rate wanders, so the fit trusts an old measurement less. It
 * allows for an error of this many sigmas of the wander since that measurement.
 * One sigma is not enough, because a single extreme measurement decides where a
 * fitted line lies. */
#define LOOSE_SIGMAS 2.5
/* Limits for how far a new exchange may miss the prediction. Beyond
 * STRANGE_SIGMAS, the assumed wander of the rate is raised. Beyond
 * IMPOSSIBLE_SIGMAS, all earlier measurements are dropped. */
#define STRANGE_SIGMAS	  3.0
#define IMPOSSIBLE_SIGMAS 8.0
#define IMPOSSIBLE_QUEUES 2.0
#define FEW_POINTS	  8.0
/* After all measurements were dropped, the new drift is assumed to be within
 * about this much of the old one. */
#define STEP_SPREAD_PPB 50000.0
/* The fit has one line for each packet direction. The two lines should be at
 * least the shortest round trip apart. If they are closer, the fit's cost rises
 * by NARROW_COST times the shortfall, measured in mean queueing delays. */
#define NARROW_COST   20.0
#define NARROW_QUEUES 0.4
/* The likely error of the estimated round trip without queueing. That estimate
 * is based on the shortest of CORRIDOR_TRIPS round trips. The unit is the mean
 * queueing delay. */
#define TRIP_SIGMA_QUEUES 0.1
/* The shortest round trip is trusted only after this many round trips. */
#define TRIPS_ENOUGH	  16
/* A drift estimate counts as known if its sigma is at most DRIFT_KNOWN_PPB. The
 * next fit then takes it as its Bayesian prior. The prior's spread is
 * PRIOR_SIGMAS times that sigma, and at least DRIFT_KNOWN_PPB. */
#define DRIFT_KNOWN_PPB 1000.0
#define PRIOR_SIGMAS	10.0
/* A packet that was delayed by more than this many mean queueing delays has met
 * a burst of traffic, not the usual queue. */
#define BURST_QUEUES 5.0
#define POINTS_USUAL 48
/* To save CPU time, fits are at least FIT_GAP_NS apart if the last DENSE_POINTS
 * measurements came faster than that on average. */
#define DENSE_POINTS 8
#define FIT_GAP_NS   INT64_C(250000000)
/* The limit of the search for the drift. No real drift is larger. */
#define DRIFT_MOST_PPB ((double)RATE_PAIR_MAX_PPB)

static double larger(double a, double b)
{
	return a > b ? a : b;
}

static double smaller(double a, double b)
{
	return a < b ? a : b;
}

void corridor_init(struct corridor *corridor, double prior_drift_ppb,
		   double prior_spread_ppb)
{
	*corridor = (struct corridor){
		.capacity = POINTS_USUAL,
		.prior_drift_ppb = prior_drift_ppb,
		.prior_spread_ppb = prior_spread_ppb,
		.drift_ppb = prior_drift_ppb,
		.drift_sigma_ppb = prior_spread_ppb,
		.wander_ppb = WANDER_FIRST_PPB,
	};
}

/* -- points as the fit sees them ------------------------------------------- */

/* The measurements of one packet direction, prepared as points (x, y) for the
 * fit.
 *
 * x is the time in seconds after the newest point, so it is at most 0. y is the
 * measured limit of the clock offset, in ns, relative to base_ns. For lower
 * limits the sign is inverted, so that more queueing always gives a larger y. y
 * also includes loose_ns, which allows for the clock's wander since the
 * measurement.
 */
struct side {
	double x[CORRIDOR_POINTS], y[CORRIDOR_POINTS];
	double loose_ns[CORRIDOR_POINTS], weight[CORRIDOR_POINTS];
	uint32_t count;
	/* The factor that was applied to the measurements to get y: 1 for upper
	 * limits of the offset, -1 for lower limits. */
	double turn;
	double queue_ns;
	/* The sums of the weights, and of the weighted x and y. */
	double weight_sum, x_sum, y_sum;
};

struct sides {
	struct side upper, lower;
	const struct corridor *corridor;
};

/* Returns how far the random walk of the rate moves an offset in age_s seconds
 * (one sigma). */
static double wander_ns(double wander_ppb, double age_s)
{
	return wander_ppb * age_s * sqrt(age_s / 3);
}

static void sum_side(struct side *side)
{
	side->weight_sum = side->x_sum = side->y_sum = 0;
	for (uint32_t i = 0; i < side->count; i++) {
		side->weight_sum += side->weight[i];
		side->x_sum += side->weight[i] * side->x[i];
		side->y_sum += side->weight[i] * side->y[i];
	}
}

static void fill_side(struct side *side, const struct corridor_wall *wall,
		      double turn, int64_t at_ns, int64_t base_ns,
		      double wander_ppb)
{
	side->count = wall->count;
	side->turn = turn;
	side->queue_ns = wall->queue_ns;
	for (uint32_t i = 0; i < wall->count; i++) {
		double x = (double)(wall->points[i].at_ns - at_ns) / 1e9;
		double loose_ns =
			LOOSE_SIGMAS * wander_ns(wander_ppb, larger(0, -x));
		double share = loose_ns / wall->queue_ns;

		side->x[i] = x;
		side->loose_ns[i] = loose_ns;
		side->y[i] = turn * (double)(wall->points[i].y_ns - base_ns) +
			     loose_ns;
		side->weight[i] = 1 / (1 + share * share);
	}
	sum_side(side);
}

/* Takes the line with this drift that touches the side's points from below, and
 * returns its y at x = 0. For the lower side, the result has an inverted sign,
 * as that side's points do. */
static double hull(const struct side *side, double drift_ppb)
{
	double slope = side->turn * drift_ppb;
	double least = side->y[0] - slope * side->x[0];
	double other = least;

	/* Two minima, from both ends, need not wait for each other. */
	for (uint32_t i = 1, end = side->count; i < end; i++) {
		end--;
		least = smaller(least, side->y[i] - slope * side->x[i]);
		other = smaller(other, side->y[end] - slope * side->x[end]);
	}
	return smaller(least, other);
}

/* Returns the weighted sum of the points' heights above a line. The line has
 * this drift, and its y at x = 0 is wall_ns. The unit of the result is the mean
 * queueing delay. */
static double strain(const struct side *side, double drift_ppb, double wall_ns)
{
	double slope = side->turn * drift_ppb;

	return (side->y_sum - slope * side->x_sum -
		wall_ns * side->weight_sum) /
	       side->queue_ns;
}

/* The positions of two parallel lines, as their offsets in ns at the time of
 * the newest measurement. The line `top` touches the measured upper limits of
 * the offset. The line `bottom` touches the lower limits, and has its sign
 * inverted. */
struct walls {
	double top, bottom;
};

/* Returns the cost of a drift: minus the logarithm of its likelihood, prior
 * included. Sets *walls to the two lines that enclose the offset with that
 * drift. Lines that are closer than the shortest round trip are nearly
 * impossible, and get a high cost. */
static double cost_of(const struct sides *sides, double drift_ppb,
		      struct walls *walls)
{
	const struct corridor *corridor = sides->corridor;
	double off = (drift_ppb - corridor->prior_drift_ppb) /
		     corridor->prior_spread_ppb;
	double top = hull(&sides->upper, drift_ppb);
	double bottom = hull(&sides->lower, drift_ppb);
	double narrow_ns = larger(0, corridor->least_trip_ns - top - bottom);

	*walls = (struct walls){top, bottom};
	return strain(&sides->upper, drift_ppb, top) +
	       strain(&sides->lower, drift_ppb, bottom) +
	       NARROW_COST * narrow_ns / corridor->queue_ns + off * off / 2;
}

static double cost(const struct sides *sides, double drift_ppb)
{
	struct walls walls;

	return cost_of(sides, drift_ppb, &walls);
}

/* -- the fit -----------------------------------------------------------------
 */

/* Walks from `from` in the direction of `step`, and returns a drift beyond
 * which the cost only rises. The cost is convex, so that is the first step at
 * which the cost does not fall. */
static double outside(const struct sides *sides, double from, double step)
{
	double here = cost(sides, from), to = from + step;

	while (fabs(to) < DRIFT_MOST_PPB && cost(sides, to) < here) {
		here = cost(sides, to);
		step *= 4;
		to += step;
	}
	return larger(-DRIFT_MOST_PPB, smaller(to, DRIFT_MOST_PPB));
}

/* Returns the drift with the least cost. The cost is convex, so a
 * golden-section search around the last fit finds it. */
static double best_drift(const struct sides *sides)
{
	const struct corridor *corridor = sides->corridor;
	const double golden = 0.6180339887498949;
	double step = larger(1, 6 * corridor->drift_sigma_ppb);
	double low = outside(sides, corridor->drift_ppb, -step);
	double high = outside(sides, corridor->drift_ppb, step);
	double a = high - golden * (high - low);
	double b = low + golden * (high - low);
	double cost_a = cost(sides, a), cost_b = cost(sides, b);

	while (high - low > 0.01) {
		if (cost_a < cost_b) {
			high = b;
			b = a;
			cost_b = cost_a;
			a = high - golden * (high - low);
			cost_a = cost(sides, a);
		} else {
			low = a;
			a = b;
			cost_a = cost_b;
			b = low + golden * (high - low);
			cost_b = cost(sides, b);
		}
	}
	return (low + high) / 2;
}

/* Approximates exp(-x) to about a percent, which is enough for weights. The
 * result is at most 1. */
static double fading(double x)
{
	double root = larger(0, 1 - larger(0, x) / 256);

	for (int i = 0; i < 8; i++)
		root *= root;
	return root;
}

/* Returns how far from the drift `best`, in the direction `sign`, the
 * likelihood has fallen to about a hundredth. */
static double reach_ppb(const struct sides *sides, double best, double sign)
{
	double enough = cost(sides, best) + 4.5;
	double reach = 0.02;

	while (reach < DRIFT_MOST_PPB &&
	       cost(sides, best + sign * reach) < enough)
		reach *= 1.5;
	return reach;
}

struct moments {
	double weight, f, ff, o, oo, width;
};

static void gather(struct moments *sum, const struct walls *walls, double f,
		   double weight)
{
	double top = walls->top;
	double bottom = -walls->bottom;
	double middle = (top + bottom) / 2;

	sum->weight += weight;
	sum->f += weight * f;
	sum->ff += weight * f * f;
	sum->o += weight * middle;
	sum->oo += weight * middle * middle;
	sum->width += weight * (top - bottom);
}

/* Returns how many measurements of one packet direction effectively decide its
 * fitted line. An old measurement counts little if the clock may since have
 * wandered (loose_ns) by more than the line's error. That error is the mean
 * queueing delay divided by the result. Error and result depend on each other,
 * so the function iterates. */
static double holders(const struct side *side)
{
	double count = side->count;

	for (int i = 0; i < 4; i++) {
		double room_ns = side->queue_ns / count;
		double sum = 0;

		for (uint32_t k = 0; k < side->count; k++) {
			double share = side->loose_ns[k] / room_ns;

			sum += 1 / (1 + share * share);
		}
		count = larger(1, (sum + count) / 2);
	}
	return count;
}

/* Returns the sigma of the estimated offset, for a known drift. The estimate is
 * the middle between two fitted lines, the walls. Each wall is off by about its
 * mean queueing delay divided by its number of measurements. */
static double wall_sigma_ns(const struct sides *sides)
{
	double top = sides->upper.queue_ns / holders(&sides->upper);
	double bottom = sides->lower.queue_ns / holders(&sides->lower);

	return sqrt(top * top + bottom * bottom) / 2;
}

/* Sets drift, offset and their sigmas to the means under the likelihood.
 * Integrates over a grid of drifts that covers nearly all of the likelihood. */
static void average(struct corridor *corridor, const struct sides *sides,
		    int64_t base_ns)
{
	enum { STEPS = 12 };
	double best = best_drift(sides);
	double least = cost(sides, best);
	/* Keep the grid of drifts within +-DRIFT_MOST_PPB. If a clock runs
	 * faster or slower than is allowed, the best fit may lie outside that
	 * limit. */
	double below =
		smaller(reach_ppb(sides, best, -1), best + DRIFT_MOST_PPB);
	double above =
		smaller(reach_ppb(sides, best, 1), DRIFT_MOST_PPB - best);
	struct moments sum = {0};

	for (int i = -STEPS; i <= STEPS; i++) {
		double step = (i < 0 ? below : above) / STEPS;
		double f = best + i * step;
		double span = i == 0 ? (below + above) / 2 / STEPS : step;
		struct walls walls;
		double more = cost_of(sides, f, &walls) - least;

		gather(&sum, &walls, f, span * fading(more));
	}

	double f = sum.f / sum.weight, o = sum.o / sum.weight;
	double spread = larger(0, sum.oo / sum.weight - o * o);
	double wall_ns = wall_sigma_ns(sides);

	corridor->drift_ppb = f;
	corridor->drift_sigma_ppb =
		sqrt(larger(0, sum.ff / sum.weight - f * f));
	corridor->offset_ns = base_ns + llround(o);
	corridor->offset_sigma_ns = sqrt(spread + wall_ns * wall_ns);
	corridor->width_ns = sum.width / sum.weight;
}

/* Returns the mean queueing delay of one packet direction. A measurement's
 * delay is its distance from the line through the fastest measurements. Old
 * measurements have little weight, because the clock has wandered since.
 *
 * guess_ns is a first guess of the result, and has the weight of two
 * measurements. No delay counts as more than BURST_QUEUES times guess_ns.
 */
static double mean_excess_ns(const struct side *side, double drift_ppb,
			     double guess_ns)
{
	double slope = side->turn * drift_ppb;
	double wall_ns = hull(side, drift_ppb);
	double sum_ns = 2 * guess_ns, weight = 2;

	for (uint32_t i = 0; i < side->count; i++) {
		double blur = side->loose_ns[i] / guess_ns;
		double w = 1 / (1 + blur * blur);
		double excess_ns = side->y[i] - slope * side->x[i] - wall_ns;

		sum_ns += w * smaller(excess_ns, BURST_QUEUES * guess_ns);
		weight += w;
	}
	return sum_ns / weight;
}

/* Gives no weight to points that a burst of traffic has delayed. They say
 * nothing about the drift. */
static void ignore_bursts(struct side *side, double drift_ppb)
{
	double slope = side->turn * drift_ppb;
	double wall_ns = hull(side, drift_ppb);

	for (uint32_t i = 0; i < side->count; i++)
		if (side->y[i] - slope * side->x[i] - wall_ns >
		    BURST_QUEUES * side->queue_ns)
			side->weight[i] = 0;
	sum_side(side);
}

static void fill_sides(struct sides *sides, const struct corridor *corridor,
		       int64_t base_ns)
{
	sides->corridor = corridor;
	fill_side(&sides->upper, &corridor->upper, 1, corridor->at_ns, base_ns,
		  corridor->wander_ppb);
	fill_side(&sides->lower, &corridor->lower, -1, corridor->at_ns, base_ns,
		  corridor->wander_ppb);
}

/* Estimates the mean queueing delay of one direction, and the round trip
 * without queues. The clocks' offset cancels out in a round trip, so this works
 * whatever the clocks do. The sum of two exponential delays has a median of
 * 1.68 times the mean of one. */
static void learn_trips(struct corridor *corridor)
{
	uint32_t count = corridor->trip_count < CORRIDOR_TRIPS
				 ? corridor->trip_count
				 : CORRIDOR_TRIPS;
	int64_t median_ns = queues_median(corridor->trips_ns, count);
	int64_t least_ns = median_ns;

	for (uint32_t i = 0; i < count; i++)
		if (corridor->trips_ns[i] < least_ns)
			least_ns = corridor->trips_ns[i];

	double queue_ns = (double)(median_ns - least_ns) / 1.68;

	double guess_ns =
		larger(QUEUE_FIRST_NS, QUEUE_OF_DELAY * (double)least_ns);

	/* Average the measured queueing delay with guess_ns. The guess counts
	 * as much as QUEUE_GUESS_TRIPS measured round trips. */
	queue_ns = larger((queue_ns * count + guess_ns * QUEUE_GUESS_TRIPS) /
				  (count + QUEUE_GUESS_TRIPS),
			  QUEUE_LEAST_NS);
	/* Even the shortest round trip has spent some time in queues, so
	 * subtract that time. With an exponential delay in each direction, the
	 * shortest of n round trips is expected to wait queue_ns * sqrt(pi / 2
	 * / n). The constant 1.6 approximates pi / 2. */
	corridor->queue_ns = queue_ns;
	corridor->least_trip_ns =
		(double)least_ns - queue_ns * sqrt(1.6 / count);
}

/* Divides the round trip's mean queueing delay between the two directions
 * (upper and lower). Each gets a share in proportion to how far its
 * measurements scatter from their fitted line. */
static void learn_queues(struct corridor *corridor, const struct sides *sides)
{
	double queue_ns = corridor->queue_ns;
	double top =
		mean_excess_ns(&sides->upper, corridor->drift_ppb, queue_ns);
	double bottom =
		mean_excess_ns(&sides->lower, corridor->drift_ppb, queue_ns);

	corridor->upper.queue_ns =
		larger(QUEUE_LEAST_NS, 2 * queue_ns * top / (top + bottom));
	corridor->lower.queue_ns =
		larger(QUEUE_LEAST_NS, 2 * queue_ns * bottom / (top + bottom));
}

/* If the drift was measured well, makes it the Bayesian prior of the next fit.
 * That fit uses mostly the same measurements again. So the prior gets a wide
 * spread, or those measurements would count twice. */
static void learn_prior(struct corridor *corridor)
{
	if (corridor->drift_sigma_ppb > DRIFT_KNOWN_PPB)
		return;
	corridor->prior_drift_ppb = corridor->drift_ppb;
	corridor->prior_spread_ppb = larger(
		DRIFT_KNOWN_PPB, PRIOR_SIGMAS * corridor->drift_sigma_ppb);
}

static void fit(struct corridor *corridor, int64_t base_ns)
{
	struct sides sides = {0};

	learn_trips(corridor);
	fill_sides(&sides, corridor, base_ns);
	/* Fit with all measurements first, and only then ignore those that
	 * bursts of traffic have delayed. With a wrong drift, good measurements
	 * would look delayed. */
	corridor->drift_ppb = best_drift(&sides);
	learn_queues(corridor, &sides);
	fill_sides(&sides, corridor, base_ns);
	ignore_bursts(&sides.upper, corridor->drift_ppb);
	ignore_bursts(&sides.lower, corridor->drift_ppb);
	average(corridor, &sides, base_ns);
	learn_prior(corridor);
}

/* -- points in and out ------------------------------------------------------
 */

static void drop(struct corridor_wall *wall, uint32_t index)
{
	wall->count--;
	for (uint32_t i = index; i < wall->count; i++)
		wall->points[i] = wall->points[i + 1];
}

/* Makes room for one more measurement (point) in `wall`. If it is full, drops
 * the least useful point: the one furthest from the fitted line, where age adds
 * to the distance. The newest quarter of the points always stays. */
static void make_room(struct corridor *corridor, struct corridor_wall *wall,
		      double turn)
{
	double worst = -INFINITY;
	uint32_t worst_index = 0;
	struct side side = {0};

	if (wall->count < corridor->capacity)
		return;
	fill_side(&side, wall, turn, corridor->at_ns, corridor->offset_ns,
		  corridor->wander_ppb);
	for (uint32_t i = 0; i + wall->count / 4 < wall->count; i++) {
		double excess =
			side.y[i] - turn * corridor->drift_ppb * side.x[i];

		if (excess > worst) {
			worst = excess;
			worst_index = i;
		}
	}
	drop(wall, worst_index);
}

static void put(struct corridor *corridor, struct corridor_wall *wall,
		double turn, int64_t at_ns, int64_t y_ns)
{
	make_room(corridor, wall, turn);
	wall->points[wall->count].at_ns = at_ns;
	wall->points[wall->count].y_ns = y_ns;
	wall->count++;
}

/* Merges a new measurement into the last point of `wall`; both are from the
 * same burst of requests. The one with less queueing delay is kept. */
static void merge(struct corridor *corridor, struct corridor_wall *wall,
		  double turn, int64_t at_ns, int64_t y_ns)
{
	uint32_t last = wall->count - 1;
	int64_t moved_ns = wall->points[last].y_ns +
			   llround((double)(at_ns - wall->points[last].at_ns) *
				   corridor->drift_ppb / 1e9);

	if (turn * (double)(y_ns - moved_ns) >= 0)
		return;
	wall->points[last].at_ns = at_ns;
	wall->points[last].y_ns = y_ns;
}

/* Records the round trip of the newest exchange. For a burst of exchanges, it
 * combines the fastest packet of each direction. */
static void note_trip(struct corridor *corridor)
{
	uint32_t last = corridor->upper.count - 1;
	int64_t apart_ns = corridor->upper.points[last].at_ns -
		corridor->lower.points[corridor->lower.count - 1].at_ns;

	corridor->trips_ns[(corridor->trip_count - 1) % CORRIDOR_TRIPS] =
		corridor->upper.points[last].y_ns -
		corridor->lower.points[corridor->lower.count - 1].y_ns -
		llround((double)apart_ns * corridor->drift_ppb / 1e9);
}

/* -- residuals ---------------------------------------------------------------
 */

/* Returns how far the predicted offset is outside the range that a new exchange
 * allows; 0 if it is inside. */
static double residual_ns(const struct corridor *corridor, int64_t at_ns,
			  int64_t upper_ns, int64_t lower_ns)
{
	double here = (double)(corridor_offset_at(corridor, at_ns) - lower_ns);
	double room = (double)(upper_ns - lower_ns);
	double half = corridor->least_trip_ns / 2;

	return larger(0, larger(half - here, here - (room - half)));
}

double corridor_sigma_at_ns(const struct corridor *corridor, int64_t raw_ns)
{
	double age_s = larger(0, (double)(raw_ns - corridor->at_ns) / 1e9);
	double drift_ns = corridor->drift_sigma_ppb * age_s;
	double walk_ns = wander_ns(corridor->wander_ppb, age_s);

	return sqrt(corridor->offset_sigma_ns * corridor->offset_sigma_ns +
		    drift_ns * drift_ns + walk_ns * walk_ns);
}

static void forget(struct corridor *corridor, double spread_ppb)
{
	double drift_ppb = corridor->drift_ppb;
	uint64_t surprises = corridor->surprises + 1;
	uint32_t capacity = corridor->capacity;

	corridor_init(corridor, drift_ppb, spread_ppb);
	corridor->capacity = capacity;
	corridor->surprises = surprises;
}

/* Compares a new exchange with the predicted offset, and adapts wander_ppb, the
 * assumed random walk of the rate. If the exchange is impossibly far off, drops
 * all earlier measurements and returns false. */
static bool judge(struct corridor *corridor, int64_t at_ns, int64_t upper_ns,
		  int64_t lower_ns, bool is_burst)
{
	double sigma_ns = sigma_sum_ns(corridor_sigma_at_ns(corridor, at_ns),
				       TRIP_SIGMA_QUEUES * corridor->queue_ns) +
			  QUEUE_LEAST_NS;
	double residual = residual_ns(corridor, at_ns, upper_ns, lower_ns);
	double off = residual / sigma_ns;

	/* A fit through few points underestimates its own error. */
	double sigmas =
		IMPOSSIBLE_SIGMAS * (1 + FEW_POINTS / corridor->upper.count);

	if (residual >
	    sigmas * sigma_ns + IMPOSSIBLE_QUEUES * corridor->queue_ns) {
		forget(corridor,
		       larger(STEP_SPREAD_PPB, corridor->drift_sigma_ppb));
		return false;
	}
	if (is_burst)
		return true;
	/* The lines fitted to the two directions should be a round trip apart.
	 * If they are clearly closer, the rate wanders more than assumed, so
	 * raise wander_ppb. */
	if (corridor->trip_count >= TRIPS_ENOUGH &&
	    corridor->width_ns <
	    corridor->least_trip_ns - NARROW_QUEUES * corridor->queue_ns)
		off = INFINITY;
	corridor->wander_ppb *= off > STRANGE_SIGMAS ? WANDER_UP : WANDER_DOWN;
	corridor->wander_ppb =
		smaller(larger(corridor->wander_ppb, WANDER_LEAST_PPB),
			WANDER_MOST_PPB);
	return true;
}

/* Returns true if the fit can be skipped for this exchange. A fit takes far
 * more CPU time than the rest of an exchange. During long fast polling there
 * are many measurements, so one more changes little. */
static bool may_put_off_fit(const struct corridor *corridor, int64_t at_ns)
{
	const struct corridor_wall *wall = &corridor->upper;

	return wall->count >= 4 * DENSE_POINTS &&
	       at_ns - corridor->fitted_ns < FIT_GAP_NS &&
	       at_ns - wall->points[wall->count - DENSE_POINTS].at_ns <
		       DENSE_POINTS * FIT_GAP_NS;
}

bool corridor_add(struct corridor *corridor, int64_t at_ns, int64_t upper_ns,
		  int64_t lower_ns, int64_t merge_ns)
{
	int64_t base_ns = lower_ns + (upper_ns - lower_ns) / 2;
	bool is_burst =
		corridor->upper.count > 0 && at_ns - corridor->at_ns < merge_ns;
	bool fits = true;

	if (corridor->upper.count > 0)
		fits = judge(corridor, at_ns, upper_ns, lower_ns, is_burst);
	if (corridor->upper.count == 0) {
		corridor->upper.queue_ns = QUEUE_FIRST_NS;
		corridor->lower.queue_ns = QUEUE_FIRST_NS;
	}
	if (is_burst && fits) {
		merge(corridor, &corridor->upper, 1, at_ns, upper_ns);
		merge(corridor, &corridor->lower, -1, at_ns, lower_ns);
	} else {
		put(corridor, &corridor->upper, 1, at_ns, upper_ns);
		put(corridor, &corridor->lower, -1, at_ns, lower_ns);
		if (corridor->trip_count > 0)
			corridor->offset_ns =
				corridor_offset_at(corridor, at_ns);
		corridor->at_ns = at_ns;
		corridor->trip_count++;
	}
	note_trip(corridor);
	if (may_put_off_fit(corridor, at_ns))
		return fits;
	corridor->fitted_ns = at_ns;
	fit(corridor, base_ns);
	return fits;
}

int64_t corridor_offset_at(const struct corridor *corridor, int64_t raw_ns)
{
	if (corridor->upper.count == 0)
		return 0;
	return corridor->offset_ns +
	       llround((double)(raw_ns - corridor->at_ns) *
		       corridor->drift_ppb / 1e9);
}
