/* Follows a wandering clock through queues, where the corridor's straight
 * line (corridor.h) lags behind.
 *
 * A Kalman filter has the states offset, drift and least one-way delay. Each
 * direction of an exchange measures delay +- offset, plus an exponential queue.
 * The posterior of that is a truncated normal distribution; the filter
 * continues with its mean and variance (assumed density filtering). Several
 * filters assume different wanders, and are weighted by how well they predict.
 *
 * It also serves where one direction has far longer queues (queues.h). The
 * middle between the corridor's walls has half of the worse wall's error. The
 * filter follows the better wall, and needs the other only for the delay, which
 * stays.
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
	double mean[TRACKER_STATES]; /* ns from base_ns, ppb, ns */
	double covariance[TRACKER_STATES][TRACKER_STATES];
	double weight;
};

struct tracker_bank {
	int64_t at_ns; /* our raw */
	struct tracker_model models[TRACKER_MODELS];
};

/* All zero: off. */
struct tracker {
	bool on;	    /* its estimate replaces the corridor's */
	bool one_way;	    /* it takes each direction's own queue */
	uint32_t passing;   /* points for which queues count as passing */
	int64_t two_way_ns; /* our raw: a point last spoke against one_way */
	struct queues queues;
	int64_t base_ns;
	struct tracker_bank now;
	struct tracker_bank before; /* without the newest point */
};

/* Call after each corridor_add(). The tracker is on while the corridor has
 * enough points and lasting or lopsided queues. */
void tracker_follow(struct tracker *tracker, const struct corridor *corridor);

/* Other minus ours; only while it is on. */
int64_t tracker_offset_at(const struct tracker *tracker, int64_t raw_ns);
double tracker_drift_ppb(const struct tracker *tracker);

#endif
