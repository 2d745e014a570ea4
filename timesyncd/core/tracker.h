/* Follows a wandering clock through queues, where the corridor's straight line
 * (corridor.h) lags behind.
 *
 * A Kalman filter has the states offset, drift and least one-way delay. Each
 * direction of an exchange measures delay +- offset, plus an exponential queue.
 * The posterior of that is a truncated normal distribution; the filter
 * continues with its mean and variance (assumed density filtering). Several
 * filters assume different wanders, and are weighted by how well they predict.
 *
 * The tracker is also used where one direction has far longer queues
 * (queues.h). The middle between the corridor's walls has half of the worse
 * wall's error. The filter follows the better wall, and needs the other wall
 * only for the least delay, which is constant.
 *
 * Statistics only. No bound rests on anything here.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_TRACKER_H
#define RAFTFS_TIMESYNCD_CORE_TRACKER_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/corridor.h"
#include "timesyncd/core/queues.h"

#define TRACKER_MODELS 5

enum { TRACKER_OFFSET, TRACKER_DRIFT, TRACKER_DELAY, TRACKER_STATES };

struct tracker_model {
	/* The offset in ns from base_ns, the drift in ppb, and the delay in
	 * ns. */
	double mean[TRACKER_STATES];
	double covariance[TRACKER_STATES][TRACKER_STATES];
	double weight;
};

struct tracker_bank {
	int64_t at_ns; /* our raw time of the newest point */
	struct tracker_model models[TRACKER_MODELS];
};

/* All zero at first, which means that the tracker is off. */
struct tracker {
	/* True while the tracker's estimate is used in place of the
	 * straight-line fit of corridor.h. */
	bool on;
	/* True if packets queue far longer in one direction than in the other.
	 * The filter then uses a separate mean queueing delay for each
	 * direction. */
	bool one_way;
	/* A countdown of exchanges, during which one_way stays false. It
	 * restarts whenever most of the recent packets have met no queue,
	 * because the queues are then only temporary. */
	uint32_t passing;
	/* Our raw time of the last exchange at which neither direction had far
	 * longer queues than the other. one_way becomes true some time after
	 * this. */
	int64_t two_way_ns;
	struct queues queues;
	int64_t base_ns;
	struct tracker_bank now;
	/* The filters' state before the newest exchange was added. It is
	 * restored if a better exchange replaces the newest one. */
	struct tracker_bank before;
};

/* Updates the tracker with the newest exchange in `corridor`. Call it after
 * each corridor_add(). The tracker is on while there are enough exchanges, and
 * either nearly all packets queue, or one direction queues far longer. */
void tracker_follow(struct tracker *tracker, const struct corridor *corridor);

/* Return the peer's clock minus ours, and its drift. Call them only while
 * tracker->on is set. */
int64_t tracker_offset_at(const struct tracker *tracker, int64_t raw_ns);
double tracker_drift_ppb(const struct tracker *tracker);

#endif
