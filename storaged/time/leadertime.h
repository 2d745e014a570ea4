/* How far cluster time is from true clocks. Only the leader knows, so other
 * nodes ask it when a user wants to be told. */
#ifndef RAFTFS_STORAGED_TIME_LEADERTIME_H
#define RAFTFS_STORAGED_TIME_LEADERTIME_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/runtime.h"

/* Bounds for the present; -1: not known. */
struct leadertime_errors {
	int64_t reference_ns; /* or from the voters' wall clocks */
	int64_t system_ns;    /* from this node's system clock */
	/* reference_ns, if a clock confirms a wrong time. Else
	 * 0: a wide bound may only mean a slow answer. */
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

/* NULL: out of memory. Free it after the cluster, which calls back. */
struct leadertime *leadertime_new(const struct leadertime_deps *deps);
void leadertime_free(struct leadertime *time); /* may be NULL */

/* True: the leader is being asked, and resume() is called within a second.
 * False: leadertime_errors() is as good as it gets. */
bool leadertime_await(struct leadertime *time, struct request *request,
		      void (*resume)(struct request *request));

struct leadertime_errors leadertime_errors(const struct leadertime *time);

#endif
