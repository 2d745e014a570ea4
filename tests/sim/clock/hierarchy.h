/* Three nodes with relays and leaves below them, in three sites. Each host runs
 * the product's clock core, and each follower also core/follower.h with the
 * whole list of nodes and relays. A follower learns round trips only from its
 * own packets.
 *
 * Hosts have indexes: nodes, then relays, then leaves. The host with index i is
 * in site i % 3.
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_HIERARCHY_H
#define RAFTFS_TESTS_SIM_CLOCK_HIERARCHY_H

#include "tests/sim/clock/measure.h"
#include "tests/sim/clocks.h"
#include "timesyncd/core/follower.h"

#define HIERARCHY_NODES	     3u
#define HIERARCHY_EPOCHS_MAX 16u

struct hierarchy_plan {
	uint32_t relays, leaves;
	int64_t sync_interval_ns, target_bound_ns;
	bool unnamed_sites; /* no host is told its site */
	uint64_t seed;
};

struct hierarchy_host {
	/* A test may set these at any time. */
	bool dead;
	bool cut_from_nodes;
	int64_t lie_ns;		 /* added to the time that it tells */
	uint64_t lie_epochs;	 /* added to the epoch that it tells */
	enum timesync_leap leap; /* the leap second that it announces */
	/* A change of clock.raw_ahead_ns is a jump that nobody reports. */
	struct sim_clock clock;

	struct timesync *timesync;
	struct follower *follower; /* NULL on a node */
	uint64_t packets, asked_by_leaves;
	uint64_t tick;
	/* For each server's index, the number of the request under way. */
	uint64_t *pending;
	/* For each asker's index, true if that host gets the next nudge. */
	bool *waiting;
	struct follower_offer told;
};

struct hierarchy_event;

struct hierarchy {
	struct hierarchy_plan plan;
	struct prng prng;
	struct hierarchy_host *hosts;
	uint32_t count;
	int64_t now_ns, look_ns;
	struct hierarchy_event **heap;
	uint32_t heap_count, heap_capacity;
	uint64_t numbers;
	struct {
		uint64_t number;
		uint32_t carrier;
		/* The epoch's time minus the carrier's oscillator. */
		int64_t offset_ns;
	} epochs[HIERARCHY_EPOCHS_MAX];
	uint32_t epoch_count;
	/* Ten times a second every living follower is compared with the true
	 * time of the epoch that it names. Errors and bounds count while
	 * `measuring`. */
	struct measure *measure;
	bool measuring;
};

/* Node 0 carries epoch 1 at first. measure is borrowed. */
struct hierarchy *hierarchy_new(const struct hierarchy_plan *plan,
				struct measure *measure);
void hierarchy_free(struct hierarchy *h);

void hierarchy_run(struct hierarchy *h, int64_t for_ns);

/* A host that was dead runs again. */
void hierarchy_wake(struct hierarchy *h, uint32_t index);

/* Begin a new epoch with this node as its carrier. The new timeline starts
 * ahead_ns ahead of the previous one. */
void hierarchy_elect(struct hierarchy *h, uint32_t node, uint64_t epoch,
		     int64_t ahead_ns);

/* The scenario `scale`: as measure_run(). */
void hierarchy_measure(struct measure *measure, const struct scenario *scenario,
		       uint64_t seed);

#endif
