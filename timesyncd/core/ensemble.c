/* Estimates clock offset and drift from several NTP servers together. The
 * stored exchanges (points) of all servers pass through Kalman filters with
 * different assumptions (models), whose results are averaged. See ensemble.h.
 */
#include "timesyncd/core/ensemble.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "timesyncd/core/queues.h"
#include "timesyncd/core/routes.h"
#include "timesyncd/core/sigma.h"

#define JITTER_LEAST_NS 1000.0
/* A packet may seem to arrive earlier than the model's fastest delay allows. It
 * still fits the model if it is early by at most this many sigmas plus one
 * jitter (the mean queueing delay). */
#define FITTING_SIGMAS 5.0
/* An exchange counts as late if its round trip exceeds the model's round trip
 * without queues by this many jitters (mean queueing delays). */
#define LATE_JITTERS 8.0
/* This many late exchanges in a row mean that packets take a longer network
 * route, however much their delays scatter. */
#define DETOUR_POINTS 3u
/* When the network route changes, we assume that the delay of one direction
 * changes by half as much as the median round trip. SIDE_JITTERS is the error
 * of that assumption. Its unit is the jitter, the mean queueing delay. */
#define SIDE_JITTERS 0.3
/* The log-likelihoods that are added to a model's score for a late exchange,
 * and for a change of the network route or a jump of a clock. */
#define LATE_SCORE   (-8.0)
#define CHANGE_SCORE (-16.0)
/* A detour is a network route that is longer than the shortest one. It adds a
 * bias to the measured offset. The model may be wrong about when a detour
 * began, and then has a wrong bias. So it estimates the bias anew if a packet
 * arrives DETOUR_SIGMAS standard deviations earlier than predicted. That adds
 * DETOUR_SCORE to the model's log-likelihood. The penalty is smaller than the
 * one for a clock jump. */
#define DETOUR_SIGMAS 2.0
#define DETOUR_SCORE  (-4.0)
/* When a stored exchange (a point) must be dropped, EDGE_POINTS stay on each
 * side of a change of the network route. The newest NEWEST_POINTS always stay.
 */
#define EDGE_POINTS   10u
#define NEWEST_POINTS 24u
/* The random walk of a typical server's own clock, in ns per square root of a
 * second. */
#define STEADY_WALK_NS 500.0
/* The caller's guess of the drift loses weight as the measurements span more
 * time: its sigma grows by this much for each second. */
#define GUESS_FADES_PPB_PER_S 30.0

/* The indexes of the Kalman filter's states. After the drift, server m has two
 * "walls", at 1 + 2 m and 2 + 2 m. They are the values of T2 - T1 and of T3 -
 * T4 without queueing. Then come the biases of the offset, only for servers
 * whose packets have taken a longer route. */
enum { DRIFT, STATES = 1 + 3 * ENSEMBLE_MEMBERS };

/* The kinds of delay noise that the models try. They range from pure
 * exponential queueing delay to almost normal noise. The last two assume
 * servers whose own clocks wander. */
static const struct shape {
	/* A packet's random delay is modelled as an exponential part (`queue`)
	 * plus a normal part (`noise`). Each is given as a fraction of the
	 * measured jitter. */
	double queue, noise;
	/* The random walk of each server's clock, per square root of a
	 * second. */
	double walk_ns;
} shapes[] = {
	{1, 0.02, 0},	  {0.9, 0.3, 0},     {0.3, 0.9, 0},
	{0.9, 0.3, 5000}, {0.9, 0.3, 50000},
};

static const double wanders_ppb[] = {0.3, 1, 3, 10, 30, 100, 300, 1000, 10000};

enum {
	SHAPES = sizeof(shapes) / sizeof(shapes[0]),
	MODELS = SHAPES * sizeof(wanders_ppb) / sizeof(wanders_ppb[0]),
};

_Static_assert(ENSEMBLE_POINTS <= QUEUES_POINTS, "the median takes them all");
_Static_assert(ENSEMBLE_POINTS <= ROUTES_TRIPS, "so do the routes");

struct model {
	struct shape shape;
	double wander_ppb;
	double score; /* logarithm of the likelihood */
	uint32_t walls, states;
	/* For each server, the index in `mean` of the offset bias that a longer
	 * network route causes; 0 if the server has no such state. */
	uint32_t bias[ENSEMBLE_MEMBERS];
	/* The sigma with which each bias began. */
	double bias_prior_ns[ENSEMBLE_MEMBERS];
	/* The Kalman filter's state. The drift is in ppb. Each server's two
	 * one-way offsets (its walls) are in ns from that server's first
	 * measured offset. The biases are in ns. */
	double mean[STATES];
	double covariance[STATES][STATES];
	/* For each server, the number of exchanges in a row whose round trip
	 * was far too long. */
	uint32_t late_count[ENSEMBLE_MEMBERS];
	/* Bit m is set if the last exchange with server m showed a clock jump,
	 * which restarted that server's states. */
	uint32_t changed;
};

/* Weighted sums over the models. */
struct moments {
	double weight, mean, scatter;
};

static double square(double x)
{
	return x * x;
}

/* -- the points of one server ---------------------------------------------- */

/* Estimates the mean queueing delay of one direction. Successive round trips
 * differ by 1.5 times that mean on average. These differences do not depend on
 * the clocks, and a new network route changes only one of them. */
static double measure_jitter_ns(const struct ensemble_member *member)
{
	const uint32_t count = member->count - 1;
	int64_t steps_ns[ENSEMBLE_POINTS] = {0};
	int64_t most_ns, sum_ns = 0;

	for (uint32_t i = 0; i < count; i++)
		steps_ns[i] = llabs(member->points[i + 1].delay_ns -
				    member->points[i].delay_ns);
	most_ns = 5 * queues_median(steps_ns, count);
	for (uint32_t i = 0; i < count; i++)
		sum_ns += MIN(steps_ns[i], most_ns);
	return fmax((double)sum_ns / count / 1.5, JITTER_LEAST_NS);
}

/* Assigns each stored exchange (point) to a network route by its round trip,
 * and finds the shortest route. A point that is marked `suspect`, as too slow,
 * gets the route of the point before it. A past route of only one or two points
 * may come from a wrong timestamp, so it does not count as the shortest. */
static void find_routes(struct ensemble_member *member)
{
	int64_t trips_ns[ENSEMBLE_POINTS] = {0},
		usual_ns[ENSEMBLE_POINTS] = {0};
	uint32_t trip_of[ENSEMBLE_POINTS] = {0}, count = 0, run = 0;

	for (uint32_t i = 0; i < member->count; i++) {
		if (i == 0 || !member->points[i].suspect)
			trips_ns[count++] = member->points[i].delay_ns;
		trip_of[i] = count - 1;
	}
	routes_find(trips_ns, count, member->jitter_ns, usual_ns);
	member->shortest_ns = INT64_MAX;
	for (uint32_t i = 0; i < member->count; i++) {
		struct ensemble_point *point = &member->points[i];

		point->route_ns = usual_ns[trip_of[i]];
		run = i > 0 && point[-1].route_ns == point->route_ns ? run + 1
								     : 1;
		if (run >= DETOUR_POINTS || i + 1 == member->count)
			member->shortest_ns =
				MIN(member->shortest_ns, point->route_ns);
	}
}

static bool is_on_detour(const struct ensemble_member *member, uint32_t index)
{
	return (double)(member->points[index].route_ns - member->shortest_ns) >
	       member->jitter_ns;
}

bool ensemble_has_detour(const struct ensemble_member *member)
{
	for (uint32_t i = 0; i < member->count; i++)
		if (is_on_detour(member, i))
			return true;
	return false;
}

/* Returns the index of the least useful stored exchange of a server whose array
 * is full. */
static uint32_t spare_point(const struct ensemble_member *member)
{
	const struct ensemble_point *points = member->points;
	const uint32_t last = ENSEMBLE_POINTS - 1;
	uint32_t edge = last, spare;

	/* First choose a point that is marked `suspect` and whose round trip is
	 * far too long. No model uses such points, and the check against delay
	 * attacks (guard.h) may mark hundreds in a row. */
	for (uint32_t i = 0; i <= last; i++)
		if (points[i].suspect &&
		    (double)(points[i].delay_ns - points[i].route_ns) >
			    LATE_JITTERS * member->jitter_ns)
			return i;
	while (is_on_detour(member, edge) ||
	       points[edge].route_ns < member->shortest_ns)
		edge--;
	if (edge >= EDGE_POINTS ||
	    points[last].at_ns - points[edge].at_ns > ENSEMBLE_DETOUR_NS)
		return 0;
	spare = edge + 1 + EDGE_POINTS;
	for (uint32_t i = edge + 2; i <= MIN(spare + EDGE_POINTS, last); i++)
		if (points[i].route_ns != points[i - 1].route_ns)
			spare = i + EDGE_POINTS;
	return MIN(spare, ENSEMBLE_POINTS - NEWEST_POINTS);
}

void ensemble_add(struct ensemble_member *member,
		  const struct exchange_sample *sample, bool suspect)
{
	if (member->count > 0 &&
	    sample->middle_ns <= member->points[member->count - 1].at_ns)
		return;
	if (member->count == ENSEMBLE_POINTS) {
		const uint32_t spare = spare_point(member);

		memmove(member->points + spare, member->points + spare + 1,
			(--member->count - spare) * sizeof(member->points[0]));
	}
	member->points[member->count++] = (struct ensemble_point){
		.at_ns = sample->middle_ns,
		.offset_ns = sample->offset_ns,
		.delay_ns = sample->delay_ns,
		.suspect = suspect,
	};
	member->news_count++;
	if (member->count < ENSEMBLE_POINTS_LEAST)
		return;
	member->jitter_ns = measure_jitter_ns(member);
	find_routes(member);
}

/* -- one model ------------------------------------------------------------- */

/* The Kalman filter's prediction step: advances the model by age_s seconds. The
 * offset states of all servers ("walls") move together, by our drift and by its
 * random walk. The two states of one server also move with that server's own
 * clock. */
static void predict(struct model *model, double age_s)
{
	double(*p)[STATES] = model->covariance;
	const double walk = square(model->wander_ppb) * age_s;
	const double own = square(model->shape.walk_ns) * age_s;
	const double shared = square(age_s) * (p[DRIFT][DRIFT] + walk / 3);

	for (uint32_t i = 1; i <= model->walls; i++)
		for (uint32_t k = 1; k <= model->walls; k++)
			p[i][k] += age_s * (p[DRIFT][i] + p[DRIFT][k]) + shared;
	for (uint32_t i = 1; i <= model->walls; i++) {
		for (uint32_t k = model->walls + 1; k < model->states; k++)
			p[k][i] = p[i][k] += age_s * p[DRIFT][k];
		model->mean[i] += model->mean[DRIFT] * age_s;
		p[DRIFT][i] += age_s * (p[DRIFT][DRIFT] + walk / 2);
		p[i][DRIFT] = p[DRIFT][i];
		p[i][i] += own;
		p[i][i % 2 == 1 ? i + 1 : i - 1] += own;
	}
	p[DRIFT][DRIFT] += walk;
}

/* One direction of an exchange. Its value y_ns measures the sum of two states:
 * the one-way offset without queueing (at index `wall`), and the bias of the
 * server's network route. */
struct packet {
	uint32_t wall, member;
	/* The packet's direction: 1 for a request, whose delay raises y_ns, and
	 * -1 for an answer, whose delay lowers it. */
	double turn;
	double y_ns, jitter_ns;
};

/* Returns the entry of `row` for the offset bias of the packet's network route;
 * 0 if that server has no bias state. `row` is the vector of means, or one row
 * of the covariance matrix. */
static double bias_in(const struct model *model, const struct packet *packet,
		      const double *row)
{
	const uint32_t bias = model->bias[packet->member];

	return bias != 0 ? row[bias] : 0;
}

static double sum_in(const struct model *model, const struct packet *packet,
		     const double *row)
{
	return row[packet->wall] + bias_in(model, packet, row);
}

static double excess_of(const struct model *model, const struct packet *packet)
{
	return packet->turn *
	       (packet->y_ns - sum_in(model, packet, model->mean));
}

static double sigma_of(const struct model *model, const struct packet *packet)
{
	const uint32_t bias = model->bias[packet->member];
	double variance =
		sum_in(model, packet, model->covariance[packet->wall]);

	if (bias != 0)
		variance += sum_in(model, packet, model->covariance[bias]);
	return sqrt(fmax(variance, 0) +
		    square(model->shape.noise * packet->jitter_ns));
}

static bool is_early(const struct model *model, const struct packet both[2],
		     double sigmas)
{
	for (int i = 0; i < 2; i++)
		if (-excess_of(model, &both[i]) >
		    sigmas * sigma_of(model, &both[i]) + both[i].jitter_ns)
			return true;
	return false;
}

static void begin_wall(struct model *model, const struct packet *packet)
{
	double(*p)[STATES] = model->covariance;
	const uint32_t wall = packet->wall;

	for (uint32_t i = 0; i < model->states; i++)
		p[wall][i] = p[i][wall] = -bias_in(model, packet, p[i]);
	p[wall][wall] =
		square(packet->jitter_ns) - bias_in(model, packet, p[wall]);
	model->mean[wall] =
		packet->y_ns - bias_in(model, packet, model->mean) -
		packet->turn * model->shape.queue * packet->jitter_ns;
}

/* Tells the model that packets of server m take a new network route, whose
 * usual round trip is trip_ns. The server's two one-way offsets keep their
 * middle, and move apart to match that round trip. The offset bias that the
 * route causes is estimated anew. */
static void begin_route(struct model *model,
			const struct ensemble_member *member, uint32_t m,
			int64_t trip_ns)
{
	double(*p)[STATES] = model->covariance;
	const uint32_t upper = 1 + 2 * m, lower = upper + 1;
	const double middle_ns = (model->mean[upper] + model->mean[lower]) / 2;
	const double half_ns =
		(double)trip_ns / 2 - model->shape.queue * member->jitter_ns;

	if (model->bias[m] == 0)
		model->bias[m] = model->states++;

	const uint32_t bias = model->bias[m];

	model->late_count[m] = 0;
	model->mean[upper] = middle_ns + half_ns;
	model->mean[lower] = middle_ns - half_ns;
	p[upper][upper] += square(member->jitter_ns);
	p[lower][lower] += square(member->jitter_ns);
	p[lower][upper] = p[upper][lower] -= square(member->jitter_ns);
	model->mean[bias] = 0;
	model->bias_prior_ns[m] =
		fmax((double)(trip_ns - member->shortest_ns) / 2, 1);
	for (uint32_t i = 0; i < model->states; i++)
		p[bias][i] = p[i][bias] = 0;
	p[bias][bias] = square(model->bias_prior_ns[m]);
}

/* The Kalman update. The measured quantity moves by `sigmas` times its sigma,
 * and keeps the fraction `kept` of its variance. gain[i] is the quantity's
 * covariance with state i, divided by the quantity's sigma. */
static void update(struct model *model, const double *gain, double sigmas,
		   double kept)
{
	for (uint32_t i = 0; i < model->states; i++) {
		model->mean[i] += gain[i] * sigmas;
		for (uint32_t k = 0; k < model->states; k++)
			model->covariance[i][k] -=
				gain[i] * gain[k] * (1 - kept);
	}
}

static void observe(struct model *model, const struct packet *packet)
{
	const double sigma_ns = sigma_of(model, packet);
	const double sigmas = excess_of(model, packet) / sigma_ns;
	const struct queues_posterior got = queues_posterior(
		sigmas, model->shape.queue * packet->jitter_ns / sigma_ns);
	double gain[STATES] = {0};

	for (uint32_t i = 0; i < model->states; i++)
		gain[i] =
			sum_in(model, packet, model->covariance[i]) / sigma_ns;
	update(model, gain, packet->turn * got.mean, got.variance);
	model->score += fmax(got.score - log(model->shape.queue), CHANGE_SCORE);
}

/* Adds an assumption to the model: the routes to all servers have grown longer
 * in the same direction, as after a change of our uplink. `side` says where the
 * extra delay is: 1 in the requests, -1 in the answers, 0 in both equally.
 *
 * Without this assumption, the model would mistake an error of our clock during
 * such a change for a bias of the routes. The model's likelihood is multiplied
 * by the posterior density of the assumed bias, divided by its prior density.
 */
static void assume_side(struct model *model,
			struct ensemble_member *const *members, int side)
{
	for (uint32_t m = 0; m < model->walls / 2; m++) {
		const uint32_t bias = model->bias[m];

		if (bias == 0)
			continue;

		const double most_ns = model->bias_prior_ns[m];
		const double blur_ns = SIDE_JITTERS * members[m]->jitter_ns;
		const double prior_ns = sigma_sum_ns(most_ns, blur_ns);
		const double sigma_ns =
			sqrt(fmax(model->covariance[bias][bias], 0) +
			     square(blur_ns));
		const double sigmas =
			(side * most_ns - model->mean[bias]) / sigma_ns;
		double gain[STATES] = {0};

		for (uint32_t i = 0; i < model->states; i++)
			gain[i] = model->covariance[bias][i] / sigma_ns;
		update(model, gain, sigmas, 0);
		model->score +=
			log(prior_ns / sigma_ns) +
			(square(side * most_ns / prior_ns) - square(sigmas)) /
				2;
	}
}

/* Records that the clock offset of server m has jumped. by_ppb is the jump
 * divided by the time since the previous exchange. If most servers jump at
 * once, our own rate may have changed by by_ppb, so the drift's variance is
 * raised. */
static void note_change(struct model *model, uint32_t m, double by_ppb)
{
	model->late_count[m] = 0;
	model->score += CHANGE_SCORE;
	model->changed |= UINT32_C(1) << m;
	if (2 * (uint32_t)__builtin_popcount(model->changed) > model->walls / 2)
		model->covariance[DRIFT][DRIFT] += square(by_ppb);
}

/* Checks whether the stored exchange `index` of server m took a new network
 * route, and if so updates the model. Returns the exchange's queueing delay:
 * its round trip minus the model's round trip without queues. The unit is the
 * jitter (the mean queueing delay). The result does not depend on the predicted
 * clock offset. */
static double follow_route(struct model *model,
			   const struct ensemble_member *member, uint32_t m,
			   uint32_t index)
{
	const struct ensemble_point *point = &member->points[index];

	if (point->route_ns !=
	    (index > 0 ? point[-1].route_ns : member->shortest_ns))
		begin_route(model, member, m, point->route_ns);

	const double longer =
		((double)point->delay_ns - model->mean[1 + 2 * m] +
		 model->mean[2 + 2 * m]) /
		member->jitter_ns;

	if (longer <= LATE_JITTERS || index == 0)
		model->late_count[m] = 0;
	else if (!point->suspect && ++model->late_count[m] >= DETOUR_POINTS) {
		begin_route(model, member, m, point->delay_ns);
		model->score += CHANGE_SCORE;
		return 0;
	}
	return longer;
}

/* Returns true if the server's packets take a longer route than the shortest,
 * and an asymmetry of that route could explain the point's offset. */
static bool fits_detour(const struct model *model,
			const struct ensemble_member *member, uint32_t m,
			const struct ensemble_point *point)
{
	const double apart_ns =
		(double)(point->offset_ns - member->points[0].offset_ns) -
		(model->mean[1 + 2 * m] + model->mean[2 + 2 * m]) / 2;

	return model->bias_prior_ns[m] > member->jitter_ns &&
	       2 * fabs(apart_ns) <
		       (double)(point->delay_ns - member->shortest_ns) +
			       FITTING_SIGMAS * member->jitter_ns;
}

/* Returns true for the first or last exchange on a longer network route (a
 * detour). Such an exchange may really have taken the shorter route, and have
 * waited in a queue. It would then distort the fit. */
static bool is_edge_of_detour(const struct ensemble_member *member,
			      uint32_t index)
{
	const struct ensemble_point *point = &member->points[index];

	return index > 0 && (point[-1].route_ns < point->route_ns ||
			     (index + 1 < member->count &&
			      point[1].route_ns < point->route_ns));
}

static void take_point(struct model *model,
		       const struct ensemble_member *member, uint32_t m,
		       uint32_t index)
{
	const struct ensemble_point *point = &member->points[index];
	const double y_ns =
		(double)(point->offset_ns - member->points[0].offset_ns);
	const double half_ns = (double)point->delay_ns / 2;
	const struct packet both[] = {
		{1 + 2 * m, m, 1, y_ns + half_ns, member->jitter_ns},
		{2 + 2 * m, m, -1, y_ns - half_ns, member->jitter_ns},
	};
	const double longer = follow_route(model, member, m, index);
	const bool jumps = index == 0 || longer < -LATE_JITTERS ||
			   is_early(model, both, FITTING_SIGMAS);

	model->changed &= ~(UINT32_C(1) << m);
	if (is_edge_of_detour(member, index))
		return;
	if (index > 0 && fits_detour(model, member, m, point) &&
	    (jumps || is_early(model, both, DETOUR_SIGMAS))) {
		model->score += DETOUR_SCORE;
		begin_route(model, member, m, point->route_ns);
	} else if (jumps) {
		const double moved_ns = (excess_of(model, &both[0]) -
					 excess_of(model, &both[1])) /
					2;

		if (index > 0)
			note_change(model, m,
				    1e9 * moved_ns /
					    (double)(point->at_ns -
						     point[-1].at_ns));
		begin_wall(model, &both[0]);
		begin_wall(model, &both[1]);
	} else if (longer <= LATE_JITTERS) {
		observe(model, &both[0]);
		observe(model, &both[1]);
	} else {
		model->score += LATE_SCORE;
	}
}

/* Feeds the stored exchanges of all servers into the model, in the order of
 * their time. The model starts at the raw time at_ns. */
static void replay(struct model *model, struct ensemble_member *const *members,
		   uint32_t count, int64_t at_ns)
{
	uint32_t taken[ENSEMBLE_MEMBERS] = {0};

	for (;;) {
		int64_t next_ns = INT64_MAX;
		uint32_t next = count;

		for (uint32_t m = 0; m < count; m++)
			if (taken[m] < members[m]->count &&
			    members[m]->points[taken[m]].at_ns < next_ns) {
				next_ns = members[m]->points[taken[m]].at_ns;
				next = m;
			}
		if (next == count)
			return;
		predict(model, (double)(next_ns - at_ns) / 1e9);
		take_point(model, members[next], next, taken[next]++);
		at_ns = next_ns;
	}
}

/* -- all models ------------------------------------------------------------ */

struct average {
	/* The best score so far. A model with this score has the weight 1. */
	double best_score;
	struct moments drift, log_wander, offsets[ENSEMBLE_MEMBERS];
};

/* Adds one model's estimate to a weighted average. The new estimate gets
 * `weight`, and the weights of the earlier estimates are first multiplied by
 * `kept`. One of these two factors is always 1. */
static void gather(struct moments *sum, double kept, double weight, double mean,
		   double variance)
{
	const double before = sum->weight * kept, apart = mean - sum->mean;

	sum->weight = before + weight;
	sum->mean += apart * weight / sum->weight;
	sum->scatter = sum->scatter * kept +
		       weight * (fmax(variance, 0) +
				 square(apart) * before / sum->weight);
}

static void weigh(struct average *average, const struct model *model)
{
	const double(*p)[STATES] = model->covariance;
	const double best = fmax(average->best_score, model->score);
	const double kept = exp(average->best_score - best);
	const double weight = exp(model->score - best);

	average->best_score = best;
	gather(&average->drift, kept, weight, model->mean[DRIFT],
	       p[DRIFT][DRIFT]);
	gather(&average->log_wander, kept, weight, log(model->wander_ppb), 0);
	for (uint32_t i = 1; i < model->walls; i += 2)
		gather(&average->offsets[i / 2], kept, weight,
		       (model->mean[i] + model->mean[i + 1]) / 2,
		       (p[i][i] + 2 * p[i][i + 1] + p[i + 1][i + 1]) / 4);
}

static void store_fit(struct ensemble_member *member,
		      const struct average *average, uint32_t m, int64_t at_ns)
{
	const struct moments *offset = &average->offsets[m];
	const struct moments *drift = &average->drift;

	member->news_count = 0;
	member->fitted = true;
	member->at_ns = at_ns;
	member->offset_ns = member->points[0].offset_ns + llround(offset->mean);
	member->offset_sigma_ns = sqrt(offset->scatter / offset->weight);
	member->drift_ppb = drift->mean;
	member->drift_sigma_ppb = sqrt(drift->scatter / drift->weight);
	member->wander_ppb = exp(average->log_wander.mean);
}

/* Returns the logarithm of a model's prior probability. Most oscillators are
 * crystals, which wander little, and most servers are steady. The exchanges
 * with a single server hardly show whose clock moves. Without a penalty for a
 * wandering server, the fit would blame the server for our own wander. */
static double prior_score(double wander_ppb, const struct shape *shape)
{
	return -log(fmax(wander_ppb, 1)) -
	       log(fmax(shape->walk_ns / STEADY_WALK_NS, 1));
}

void ensemble_fit(struct ensemble_member *const *members, uint32_t count,
		  double drift_ppb, double sigma_ppb)
{
	struct average average = {.best_score = -INFINITY};
	int64_t first_ns = INT64_MAX, last_ns = INT64_MIN;

	CHECK(count >= 1 && count <= ENSEMBLE_MEMBERS);
	for (uint32_t m = 0; m < count; m++) {
		const struct ensemble_member *member = members[m];

		CHECK(member->count >= ENSEMBLE_POINTS_LEAST);
		first_ns = MIN(first_ns, member->points[0].at_ns);
		last_ns = MAX(last_ns, member->points[member->count - 1].at_ns);
	}
	sigma_ppb += GUESS_FADES_PPB_PER_S * (double)(last_ns - first_ns) / 1e9;
	for (uint32_t i = 0; i < MODELS; i++) {
		const double wander_ppb = wanders_ppb[i / SHAPES];
		struct model model = {
			.shape = shapes[i % SHAPES],
			.wander_ppb = wander_ppb,
			.score = prior_score(wander_ppb, &shapes[i % SHAPES]),
			.walls = 2 * count,
			.states = 1 + 2 * count,
			.mean = {drift_ppb},
			.covariance = {{square(sigma_ppb)}},
		};

		replay(&model, members, count, first_ns);
		weigh(&average, &model);
		for (int side = -1; side <= 1; side++) {
			struct model narrowed = model;

			assume_side(&narrowed, members, side);
			weigh(&average, &narrowed);
		}
	}
	for (uint32_t m = 0; m < count; m++)
		store_fit(members[m], &average, m, last_ns);
}

int64_t ensemble_offset_at(const struct ensemble_member *member, int64_t raw_ns)
{
	return member->offset_ns + llround((double)(raw_ns - member->at_ns) *
					   member->drift_ppb / 1e9);
}

double ensemble_sigma_at_ns(const struct ensemble_member *member,
			    int64_t raw_ns)
{
	const double age_s = fmax((double)(raw_ns - member->at_ns) / 1e9, 0);

	return sqrt(square(member->offset_sigma_ns) +
		    square(member->drift_sigma_ppb * age_s) +
		    square(member->wander_ppb * age_s) * age_s / 3);
}

/* The result is the shorter of two ages. At the first, the random walk of our
 * clock has grown to the size of the jitter: wander * age^1.5 / sqrt(3) =
 * jitter. At the second, the uncertainty of the drift has added up to
 * LATE_JITTERS times the jitter. */
double ensemble_memory_s(const struct ensemble_member *member)
{
	return fmin(cbrt(3 * square(member->jitter_ns / member->wander_ppb)),
		    LATE_JITTERS * member->jitter_ns /
			    (member->drift_sigma_ppb + 1));
}
