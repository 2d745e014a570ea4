/* Estimates the mean queueing delay of packets in each direction, without
 * fitting a model of the clock.
 *
 * Round trips tell only the sum of both directions' delays. So each direction
 * is examined alone. A point is the time difference that one packet has
 * measured. Without queueing, three successive points would lie nearly on a
 * straight line. So the middle point's distance from the line through the other
 * two (its "bend") comes from that direction's queues alone.
 *
 * These are only statistics. No error bound depends on them.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_QUEUES_H
#define RAFTFS_TIMESYNCD_CORE_QUEUES_H

#include <stdbool.h>
#include <stdint.h>

#define QUEUES_POINTS 64u

struct queues_point {
	int64_t at_ns, y_ns;
};

struct queues_way {
	struct queues_point last[3]; /* oldest first */
	int64_t bends_ns[QUEUES_POINTS];
	double mean_ns;
};

/* All zero before the first point. */
struct queues {
	struct queues_way upper, lower;
	uint32_t number; /* The number of the newest point, from 1 on. */
	/* True if the mean queueing delays of the two directions differ by more
	 * than chance explains. */
	bool lopsided;
};

/* Adds a point for each direction. `number` counts the points from 1. The same
 * number as last time replaces the last points, and the number 1 forgets all
 * earlier points. */
void queues_add(struct queues *queues, uint32_t number,
		struct queues_point upper, struct queues_point lower);

/* Returns the median of 1 to QUEUES_POINTS values. For an even count, it is the
 * higher of the two middle values. */
int64_t queues_median(const int64_t *values, uint32_t count);

/* The Bayesian update after one packet. The unknown is the "wall": the one-way
 * time that a packet would measure without queueing (corridor.h). Its prior is
 * normal with the mean 0, and all values are in sigmas of that prior. `excess`
 * is the one-way time that the packet measured. `queue` is the mean of the
 * exponential queueing delay. */
struct queues_posterior {
	double mean, variance; /* of the wall, after the packet */
	/* How well the prior predicted the packet: the logarithm of the
	 * packet's probability density times `queue`. */
	double score;
};
struct queues_posterior queues_posterior(double excess, double queue);

#endif
