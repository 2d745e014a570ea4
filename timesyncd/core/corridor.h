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

/* The most measurements that are kept for one direction. */
#define CORRIDOR_POINTS 102
#define CORRIDOR_TRIPS	64

struct corridor_wall {
	struct {
		int64_t at_ns; /* Our raw time of the point. */
		int64_t y_ns;
	} points[CORRIDOR_POINTS]; /* oldest first */
	uint32_t count;
	/* The mean queueing delay in this direction: the mean distance of the
	 * points from the line through the fastest ones. */
	double queue_ns;
};

struct corridor {
	struct corridor_wall upper, lower;
	/* The most measurements that `upper` and `lower` each keep. It is 48
	 * unless it is changed before the first measurement. */
	uint32_t capacity;
	/* A ring of the last round-trip times. Unlike one-way measurements,
	 * they do not depend on the clocks' offset. */
	int64_t trips_ns[CORRIDOR_TRIPS];
	/* The number of all round trips so far, also those that have left the
	 * ring. */
	uint32_t trip_count;
	double prior_drift_ppb, prior_spread_ppb;
	/* The assumed random walk of the rate, in ppb per square root of a
	 * second. */
	double wander_ppb;
	/* The remaining fields are the result of the fit. corridor_add()
	 * updates them. */
	/* Our raw time of the newest measurement. offset_ns is the peer's clock
	 * minus ours at that time. */
	int64_t at_ns;
	/* Raw time of the last full fit. Since then, offset_ns has only
	 * followed the drift. */
	int64_t fitted_ns;
	int64_t offset_ns;
	double drift_ppb;
	double offset_sigma_ns, drift_sigma_ppb;
	/* The distance between the two lines that are fitted to the fastest
	 * packets of each direction. */
	double width_ns;
	/* The mean time in queues in one direction, estimated from the round
	 * trips. */
	double queue_ns;
	/* The estimated round trip without queueing. A plausible fit has a
	 * width_ns of at least this much. */
	double least_trip_ns;
	uint64_t surprises;
};

void corridor_init(struct corridor *corridor, double prior_drift_ppb,
		   double prior_spread_ppb);

/* Adds one exchange, or the fastest packet of each direction in a burst of
 * exchanges. at_ns is our raw time, and must not be before that of the last
 * call.
 *
 * upper_ns is T2 - T1: the peer's clock minus ours, plus the request's delay.
 * lower_ns is T3 - T4: the same offset, minus the answer's delay. An exchange
 * less than merge_ns after the last one belongs to the same burst.
 *
 * Returns false if the exchange is far from the prediction; all earlier
 * measurements were then dropped.
 */
bool corridor_add(struct corridor *corridor, int64_t at_ns, int64_t upper_ns,
		  int64_t lower_ns, int64_t merge_ns);

/* Returns the peer's clock minus ours at raw_ns, by the fit; 0 if there are no
 * points. */
int64_t corridor_offset_at(const struct corridor *corridor, int64_t raw_ns);

/* Returns the standard deviation of the result of corridor_offset_at(). It does
 * not include the error from a wrong model. */
double corridor_sigma_at_ns(const struct corridor *corridor, int64_t raw_ns);

#endif
