/* Simulates the distribution of time to many hosts in three sites. Three nodes
 * define the time. The other hosts are followers: relays, which pass the time
 * on, and leaves, which do not.
 *
 * Each host runs the product's clock core. Each follower also runs
 * core/follower.h, with the whole list of nodes and relays. A follower learns
 * round trips only from its own packets.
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
	/* A test may set the fields of this group at any time, to inject
	 * faults. */
	bool dead;
	bool cut_from_nodes;
	int64_t lie_ns;		 /* added to the time that it tells */
	uint64_t lie_epochs;	 /* added to the epoch that it tells */
	enum timesync_leap leap; /* the leap second that it announces */
	/* A test may change clock.raw_ahead_ns, to simulate a clock jump that
	 * nobody reports. */
	struct sim_clock clock;

	struct timesync *timesync;
	struct follower *follower; /* NULL on a node */
	uint64_t packets, asked_by_leaves;
	uint64_t tick;
	/* For each server's index, the number of the request under way. */
	uint64_t *pending;
	/* For each host index, true if that host must be notified when this
	 * host's state as a time source changes. */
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
		/* The constant that is added to the oscillator of the node
		 * `carrier` to give the cluster's time in this epoch. */
		int64_t offset_ns;
	} epochs[HIERARCHY_EPOCHS_MAX];
	uint32_t epoch_count;
	/* The statistics of the run. Ten times a second, each running
	 * follower's clock is compared with the true time of the epoch that it
	 * names. Errors and bounds are recorded only while `measuring` is set.
	 */
	struct measure *measure;
	bool measuring;
};

/* Makes the hosts. At first, node 0 defines the time, in epoch 1. `measure` is
 * borrowed. */
struct hierarchy *hierarchy_new(const struct hierarchy_plan *plan,
				struct measure *measure);
void hierarchy_free(struct hierarchy *h);

void hierarchy_run(struct hierarchy *h, int64_t for_ns);

/* Restarts a host that was dead. */
void hierarchy_wake(struct hierarchy *h, uint32_t index);

/* Simulates a change of leader: from now on this node's clock defines the time,
 * in the given epoch. The new time starts ahead_ns ahead of the previous one.
 */
void hierarchy_elect(struct hierarchy *h, uint32_t node, uint64_t epoch,
		     int64_t ahead_ns);

/* Runs the scenario `scale` with one seed, and adds its results to *measure, as
 * measure_run() does for other scenarios. */
void hierarchy_measure(struct measure *measure, const struct scenario *scenario,
		       uint64_t seed);

#endif
