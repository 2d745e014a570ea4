/* The mean queue of each direction, measured without any fit.
 *
 * Round trips tell only the sum of the two. But over three points in a row a
 * clock is a straight line, so the middle point's distance from the line
 * through the other two is made of the queues of that direction alone.
 *
 * Statistics only. No bound rests on anything here.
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

/* All zero: nothing is known. */
struct queues {
	struct queues_way upper, lower;
	uint32_t number; /* of the newest point */
	bool lopsided;	 /* the two means differ beyond chance */
};

/* The number-th point of each direction, from 1 on. The same number again
 * replaces them, and 1 forgets all before. */
void queues_add(struct queues *queues, uint32_t number,
		struct queues_point upper, struct queues_point lower);

/* The middle one of 1 to QUEUES_POINTS values; the higher one of two. */
int64_t queues_median(const int64_t *values, uint32_t count);

/* A wall is expected at 0, with a normal error of 1. A packet comes `excess`
 * behind that, through an exponential queue with the mean `queue`. */
struct queues_posterior {
	double mean, variance; /* of the wall */
	double score; /* logarithm of the packet's density, times the queue */
};
struct queues_posterior queues_posterior(double excess, double queue);

#endif
