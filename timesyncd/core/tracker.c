/* A bank of Kalman filters that estimates a peer's clock from packets that
 * queues have delayed. Such noise is one-sided: a packet is never early. */
#include "timesyncd/core/tracker.h"

#include <math.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

/* The tracker stays off if the mean queueing delay is below this. The symmetric
 * noise of the timestamps then matters, and the tracker does not model it. */
#define QUEUE_LEAST_NS 5000.0
#define TRIPS_LEAST    48u
/* If one direction has much longer queues than the other, the tracker can be
 * more accurate than the straight-line fit of corridor.h. It is then used only
 * if the mean queueing delays of both directions add up to at least this much.
 */
#define ONE_WAY_LEAST_NS 50000.0
/* This is added to each model's weight at each point. So a model that has
 * predicted badly can regain weight when the clock's behaviour changes. */
#define WEIGHT_FLOOR 0.0002
/* Between two points, the path's delay without queues may change by this
 * fraction of the mean queueing delay. */
#define DELAY_WALK 0.002
/* A packet that comes this many sigmas earlier than a model allows refutes that
 * model. */
#define REFUTED_SIGMAS 8.0
/* The tracker and the straight-line fit (corridor.h) both estimate the path's
 * delay without queues. If they differ by this many mean queueing delays, the
 * tracker's estimate still belongs to a former route. The tracker then
 * restarts. */
#define ASTRAY_QUEUES 0.5
/* one_way is set only after one direction has had far longer queues for this
 * time. The delay is needed because the tracker is inaccurate at its start. */
#define ONE_WAY_NS (60 * NS_PER_SEC)
/* This many slow round trips in a row mean a longer route, and not a queue. */
#define DETOUR_TRIPS 10u
/* If the long queues in one direction prove to be temporary, tracker->one_way
 * stays false for this many exchanges. */
#define PASSING_POINTS 1024u
/* While one direction has far longer queues (one_way), the straight-line fit of
 * corridor.h can be off by this many mean queueing delays. So the tracker then
 * restarts only if its offset differs from that fit by more. */
#define LOPSIDED_QUEUES 4.0
/* A round trip counts as "clear", which means that it met no queue, if it is
 * close to the shortest round trip. The difference must be below CLEAR_NS, and
 * below CLEAR_QUEUES times the mean queueing delay. */
#define CLEAR_NS     25000.0
#define CLEAR_QUEUES 0.1
#define CLEAR_MOST   8u

/* For each model, the assumed random change of the clock's rate, in ppb per
 * square root of a second. */
static const double wanders_ppb[TRACKER_MODELS] = {1, 3, 10, 30, 100};

static double square(double x)
{
	return x * x;
}

static uint32_t trips_known(const struct corridor *corridor)
{
	return corridor->trip_count < CORRIDOR_TRIPS ? corridor->trip_count
						     : CORRIDOR_TRIPS;
}

/* Returns a Kalman filter that starts from the straight-line fit `corridor`,
 * with wide variances. With still wider variances, the first points would move
 * the estimate by a large part of a queueing delay. */
static struct tracker_model model_from(const struct corridor *corridor,
				       int64_t base_ns)
{
	const double offset_sigma_ns =
		fmin(corridor->queue_ns / 2, 3 * corridor->offset_sigma_ns);
	const double delay_sigma_ns =
		corridor->queue_ns / 2 / sqrt(trips_known(corridor));

	return (struct tracker_model){
		.mean = {(double)(corridor->offset_ns - base_ns),
			 corridor->drift_ppb, corridor->least_trip_ns / 2},
		.covariance = {{square(offset_sigma_ns), 0, 0},
			       {0, square(3 * corridor->drift_sigma_ppb), 0},
			       {0, 0, square(delay_sigma_ns)}},
	};
}

static void start(struct tracker *tracker, const struct corridor *corridor)
{
	tracker->on = true;
	tracker->base_ns = corridor->offset_ns;
	tracker->now.at_ns = corridor->at_ns;
	for (int i = 0; i < TRACKER_MODELS; i++) {
		tracker->now.models[i] = model_from(corridor, tracker->base_ns);
		tracker->now.models[i].weight = 1.0 / TRACKER_MODELS;
	}
	tracker->before = tracker->now;
}

static void predict(struct tracker_model *model, double age_s,
		    double wander_ppb, double queue_ns)
{
	double(*p)[TRACKER_STATES] = model->covariance;
	const double walk = square(wander_ppb) * age_s;

	model->mean[TRACKER_OFFSET] += model->mean[TRACKER_DRIFT] * age_s;
	for (int i = 0; i < TRACKER_STATES; i++)
		p[TRACKER_OFFSET][i] += age_s * p[TRACKER_DRIFT][i];
	for (int i = 0; i < TRACKER_STATES; i++)
		p[i][TRACKER_OFFSET] += age_s * p[i][TRACKER_DRIFT];
	p[TRACKER_OFFSET][TRACKER_OFFSET] += walk * square(age_s) / 3;
	p[TRACKER_OFFSET][TRACKER_DRIFT] += walk * age_s / 2;
	p[TRACKER_DRIFT][TRACKER_OFFSET] += walk * age_s / 2;
	p[TRACKER_DRIFT][TRACKER_DRIFT] += walk;
	p[TRACKER_DELAY][TRACKER_DELAY] += square(DELAY_WALK * queue_ns);
}

/* Updates the Kalman filter `model` with the newest measurement of one
 * direction (`wall`). `turn` is 1 for the way to the peer, and -1 for the way
 * back. Returns false if the packet came so early that the model must be wrong.
 */
static bool observe(struct tracker_model *model,
		    const struct corridor_wall *wall, double turn,
		    int64_t base_ns, double queue_ns)
{
	const double y_ns =
		(double)(wall->points[wall->count - 1].y_ns - base_ns);
	const double excess_ns = turn * (y_ns - model->mean[TRACKER_OFFSET]) -
				 model->mean[TRACKER_DELAY];
	/* The covariance of each state with the measured value. */
	double cross[TRACKER_STATES];

	for (int i = 0; i < TRACKER_STATES; i++)
		cross[i] = turn * model->covariance[i][TRACKER_OFFSET] +
			   model->covariance[i][TRACKER_DELAY];

	const double variance =
		turn * cross[TRACKER_OFFSET] + cross[TRACKER_DELAY];
	const double sigma_ns = sqrt(variance);

	if (!(excess_ns / sigma_ns > -REFUTED_SIGMAS))
		return false;

	const struct queues_posterior got =
		queues_posterior(excess_ns / sigma_ns, queue_ns / sigma_ns);

	for (int i = 0; i < TRACKER_STATES; i++) {
		model->mean[i] += cross[i] * got.mean / sigma_ns;
		for (int k = 0; k < TRACKER_STATES; k++)
			model->covariance[i][k] -= cross[i] * cross[k] /
						   variance *
						   (1 - got.variance);
	}
	model->weight *= exp(got.score);
	return true;
}

/* Updates all Kalman filters and their weights with the newest exchange.
 * Returns false if no filter explains that exchange. */
static bool add_point(struct tracker *tracker, const struct corridor *corridor)
{
	struct tracker_bank *bank = &tracker->now;
	const double age_s = (double)(corridor->at_ns - bank->at_ns) / 1e9;
	const int64_t base_ns = tracker->base_ns;
	const struct queues *queues = &tracker->queues;
	const double upper_ns =
		tracker->one_way ? queues->upper.mean_ns : corridor->queue_ns;
	const double lower_ns =
		tracker->one_way ? queues->lower.mean_ns : corridor->queue_ns;
	double sum = 0;

	bank->at_ns = corridor->at_ns;
	for (int i = 0; i < TRACKER_MODELS; i++) {
		struct tracker_model *model = &bank->models[i];

		model->weight += WEIGHT_FLOOR;
		predict(model, age_s, wanders_ppb[i], corridor->queue_ns);
		if (!observe(model, &corridor->upper, 1, base_ns, upper_ns) ||
		    !observe(model, &corridor->lower, -1, base_ns, lower_ns))
			*model = model_from(corridor, base_ns);
		sum += model->weight;
	}
	for (int i = 0; sum > 0 && i < TRACKER_MODELS; i++)
		bank->models[i].weight /= sum;
	return sum > 0;
}

static double mean_of(const struct tracker *tracker, int state)
{
	double sum = 0;

	for (int i = 0; i < TRACKER_MODELS; i++)
		sum += tracker->now.models[i].weight *
		       tracker->now.models[i].mean[state];
	return sum;
}

static bool is_astray(const struct tracker *tracker,
		      const struct corridor *corridor)
{
	const double queues = tracker->one_way ? LOPSIDED_QUEUES : 1;

	return fabs(mean_of(tracker, TRACKER_DELAY) -
		    corridor->least_trip_ns / 2) >
		       ASTRAY_QUEUES * corridor->queue_ns ||
	       fabs((double)(tracker_offset_at(tracker, corridor->at_ns) -
			     corridor->offset_ns)) >
		       queues * corridor->queue_ns;
}

/* Counts those of the last `newest` round trips that are less than clear_ns
 * above the least one. */
static uint32_t clear_trips(const struct corridor *corridor, uint32_t newest,
			    double clear_ns)
{
	const uint32_t count = trips_known(corridor);
	int64_t least_ns = INT64_MAX;
	uint32_t clear = 0;

	for (uint32_t i = 0; i < count; i++)
		if (corridor->trips_ns[i] < least_ns)
			least_ns = corridor->trips_ns[i];
	for (uint32_t i = 1; i <= count && i <= newest; i++)
		clear +=
			(double)(corridor->trips_ns[(corridor->trip_count - i) %
						    CORRIDOR_TRIPS] -
				 least_ns) < clear_ns;
	return clear;
}

/* Returns true if nearly every round trip meets a queue. Only then is the
 * tracker more accurate than the straight-line fit `corridor`. Returns false
 * until that fit has as many points as history_size asks for. */
static bool is_always_queued(const struct corridor *corridor)
{
	return trips_known(corridor) >= TRIPS_LEAST &&
	       corridor->upper.count == corridor->capacity &&
	       corridor->queue_ns >= QUEUE_LEAST_NS &&
	       clear_trips(corridor, CORRIDOR_TRIPS,
			   fmin(CLEAR_NS, CLEAR_QUEUES * corridor->queue_ns)) <=
		       CLEAR_MOST;
}

/* Returns true if one direction has a lasting queue, so that at least half of
 * the round trips are delayed. If most round trips are short, the queue is only
 * temporary; the straight-line fit `corridor` then has enough good points. Also
 * returns false if all recent round trips are very long. That means a longer
 * route, which the tracker would take for a change of the clock's offset. */
static bool is_queued_one_way(struct tracker *tracker,
			      const struct corridor *corridor)
{
	const struct queues *queues = &tracker->queues;
	const double both_ns = queues->upper.mean_ns + queues->lower.mean_ns;
	const uint32_t count = trips_known(corridor);

	tracker->passing -= tracker->passing > 0;
	if (!queues->lopsided || both_ns < ONE_WAY_LEAST_NS)
		return false;

	const double shorter_ns =
		MIN(queues->upper.mean_ns, queues->lower.mean_ns);
	const uint32_t clear =
		clear_trips(corridor, count, both_ns / 10 + 3 * shorter_ns);

	if (count >= TRIPS_LEAST && clear > count / 2)
		tracker->passing = PASSING_POINTS;
	return tracker->passing == 0 && clear <= count / 2 &&
	       clear_trips(corridor, DETOUR_TRIPS, both_ns) > 0;
}

static struct queues_point newest(const struct corridor_wall *wall)
{
	return (struct queues_point){wall->points[wall->count - 1].at_ns,
				     wall->points[wall->count - 1].y_ns};
}

void tracker_follow(struct tracker *tracker, const struct corridor *corridor)
{
	CHECK(corridor->upper.count > 0);
	queues_add(&tracker->queues, corridor->trip_count,
		   newest(&corridor->upper), newest(&corridor->lower));
	if (!is_queued_one_way(tracker, corridor))
		tracker->two_way_ns = corridor->at_ns;
	tracker->one_way = corridor->at_ns - tracker->two_way_ns >= ONE_WAY_NS;
	if (!tracker->one_way && !is_always_queued(corridor)) {
		tracker->on = false;
		return;
	}
	/* If at_ns is unchanged, the newest measurement is not a further point.
	 * It replaces the previous point by a better exchange or timestamp. So
	 * first restore the state from before that previous point. */
	if (corridor->at_ns == tracker->now.at_ns)
		tracker->now = tracker->before;
	else
		tracker->before = tracker->now;
	if (!tracker->on || !add_point(tracker, corridor) ||
	    is_astray(tracker, corridor))
		start(tracker, corridor);
}

double tracker_drift_ppb(const struct tracker *tracker)
{
	CHECK(tracker->on);
	return mean_of(tracker, TRACKER_DRIFT);
}

int64_t tracker_offset_at(const struct tracker *tracker, int64_t raw_ns)
{
	const double age_s = (double)(raw_ns - tracker->now.at_ns) / 1e9;

	return tracker->base_ns + llround(mean_of(tracker, TRACKER_OFFSET) +
					  age_s * tracker_drift_ppb(tracker));
}
