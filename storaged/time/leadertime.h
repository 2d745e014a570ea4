/* How far cluster time is from true clocks. Only the leader knows, so other
 * nodes ask it when a user wants to be told. */
#ifndef RAFTFS_STORAGED_TIME_LEADERTIME_H
#define RAFTFS_STORAGED_TIME_LEADERTIME_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/runtime.h"

/* Bounds on the present error of cluster time. A bound is -1 if it is
 * unknown. */
struct leadertime_errors {
	/* The distance from the reference clock, or else from the voters' wall
	 * clocks. */
	int64_t reference_ns;
	int64_t system_ns; /* the distance from this node's system clock */
	/* Equal to reference_ns if a clock confirms that the time is wrong.
	 * Otherwise 0, because a wide bound may only mean a slow answer. */
	int64_t wrong_ns;
};

struct leadertime;
struct request;

struct leadertime_deps {
	const struct runtime *rt;
	struct state *state;
	struct cluster *cluster;
	struct wallclocks *wallclocks;
};

/* Returns NULL if out of memory. Free the result after the cluster module,
 * which calls back. */
struct leadertime *leadertime_new(const struct leadertime_deps *deps);
void leadertime_free(struct leadertime *time); /* may be NULL */

/* Returns true if the leader is being asked; resume() is then called within a
 * second. Returns false if leadertime_errors() cannot be improved by
 * waiting. */
bool leadertime_await(struct leadertime *time, struct request *request,
		      void (*resume)(struct request *request));

struct leadertime_errors leadertime_errors(const struct leadertime *time);

#endif
