/* The corridor estimates the offset and drift of a peer's clock from exchanges
 * whose noise is one-sided.
 *
 * Queues only delay a packet. So T2 - T1 is above the true difference of the
 * two clocks, by the path's delay plus the time in queues. T3 - T4 is below the
 * true difference in the same way. Plotted over time, the values T2 - T1 form a
 * cloud above one line, and the values T3 - T4 a cloud below a parallel line.
 * These two lines are the walls of the corridor. If the least delay is the same
 * in both directions, the true difference runs in the middle between the walls.
 *
 * For a drift f, the walls are the hulls U(f) = min(upper - f x) and L(f) =
 * max(lower - f x), where x is a point's time. A point's excess is its distance
 * from its wall. With exponential queues of mean b, the likelihood of f is
 * exp(-sum (excess / b)), whose logarithm is concave in f. The estimates are
 * the means of (U + L) / 2 and of f under that likelihood. An average would
 * contain every packet's time in queues; this method uses the packets that met
 * no queue.
 *
 * Drifts wander. In a time a, a random walk of the rate moves the offset by
 * wander * a^1.5 / sqrt(3) (one sigma), so a point of age a is trusted only
 * that far. The wander is learnt: it rises when residuals are larger than it
 * explains. So old points count for as long as the clocks allow. A far larger
 * residual drops all earlier points.
 *
 * This is statistics only. No bound rests on anything here.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_CORRIDOR_H
#define RAFTFS_TIMESYNCD_CORE_CORRIDOR_H

#include <stdbool.h>
#include <stdint.h>

#define CORRIDOR_POINTS 102 /* the most points of one wall */
#define CORRIDOR_TRIPS	64

struct corridor_wall {
	struct {
		int64_t at_ns; /* Our raw time of the point. */
		int64_t y_ns;
	} points[CORRIDOR_POINTS]; /* oldest first */
	uint32_t count;
	/* The mean excess of the points over this wall: b in the formula
	 * above. */
	double queue_ns;
};

struct corridor {
	struct corridor_wall upper, lower;
	/* The most points that each wall keeps. It is 48 unless it is changed
	 * before the first point. */
	uint32_t capacity;
	/* A ring of the last round trips (upper - lower). The clocks' offset
	 * cancels out in them. */
	int64_t trips_ns[CORRIDOR_TRIPS];
	/* The number of all round trips so far, also those that have left the
	 * ring. */
	uint32_t trip_count;
	double prior_drift_ppb, prior_spread_ppb;
	double wander_ppb; /* per square root of a second */
	/* The fit, refreshed by corridor_add(). */
	/* Our raw time of the newest point; offset_ns holds for that time. */
	int64_t at_ns;
	/* Raw time of the last full fit. Since then, offset_ns has only
	 * followed the drift. */
	int64_t fitted_ns;
	int64_t offset_ns;
	double drift_ppb;
	double offset_sigma_ns, drift_sigma_ppb;
	double width_ns; /* The distance between the walls. */
	/* The mean time in queues in one direction, estimated from the round
	 * trips. */
	double queue_ns;
	/* The estimated round trip without queues. The walls must be at least
	 * this far apart. */
	double least_trip_ns;
	uint64_t surprises;
};

void corridor_init(struct corridor *corridor, double prior_drift_ppb,
		   double prior_spread_ppb);

/* Adds one exchange, or the best value of each direction over a burst. at_ns is
 * our raw time, and must not be before that of the last call. The peer's clock
 * minus ours is at most upper_ns minus the request's delay, and at least
 * lower_ns plus the answer's delay. An exchange less than merge_ns after the
 * last point belongs to the same burst. Returns false if the exchange is far
 * from the prediction; all earlier points were then dropped. */
bool corridor_add(struct corridor *corridor, int64_t at_ns, int64_t upper_ns,
		  int64_t lower_ns, int64_t merge_ns);

/* Returns the peer's clock minus ours at raw_ns, by the fit; 0 if there are no
 * points. */
int64_t corridor_offset_at(const struct corridor *corridor, int64_t raw_ns);

/* Returns one sigma of corridor_offset_at(). It does not include the error of a
 * wrong model. */
double corridor_sigma_at_ns(const struct corridor *corridor, int64_t raw_ns);

#endif
