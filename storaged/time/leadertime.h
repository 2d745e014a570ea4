/* Finds out how far the cluster's time is from the true time. Only the leader
 * knows that, so another node asks the leader when a user's request needs the
 * answer. */
#ifndef RAFTFS_STORAGED_TIME_LEADERTIME_H
#define RAFTFS_STORAGED_TIME_LEADERTIME_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/runtime.h"

/* Bounds on the present error of cluster time. A bound is -1 if it is
 * unknown. */
struct leadertime_errors {
	/* The most that cluster time differs from the reference clock or,
	 * without one, from the voters' wall clocks. */
	int64_t reference_ns;
	/* the most that cluster time differs from this node's system clock */
	int64_t system_ns;
	/* Equal to reference_ns if a clock's reading proves that cluster time
	 * is wrong, and otherwise 0. A large reference_ns alone is no proof,
	 * because a slow answer of a node also makes it large. */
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

/* Returns NULL if out of memory. Call leadertime_free() only after
 * cluster_free(), because the cluster module calls back into this one. */
struct leadertime *leadertime_new(const struct leadertime_deps *deps);
void leadertime_free(struct leadertime *time); /* may be NULL */

/* Lets `request` wait for the leader's report on the error of cluster time.
 * Returns true if the leader is being asked; resume() is then called within a
 * second. Returns false if waiting would not improve the result of
 * leadertime_errors(). */
bool leadertime_await(struct leadertime *time, struct request *request,
		      void (*resume)(struct request *request));

struct leadertime_errors leadertime_errors(const struct leadertime *time);

#endif
