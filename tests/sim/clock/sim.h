/* Clusters of clock cores on simulated oscillators and networks; no Raft.
 *
 * One seed, one queue, true time in ns. Each node runs the real timesync core;
 * leaders are named by the scenario, or by the mesh rule (core/carrier.h).
 * Oscillators are those of tests/sim; a timeline follows its carrier's
 * oscillator, even after that node has stopped. Every published interval is
 * compared with this true timeline.
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_SIM_H
#define RAFTFS_TESTS_SIM_CLOCK_SIM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/prng.h"
#include "common/units.h"
#include "tests/sim/clock/pool.h"
#include "tests/sim/clock/scenario.h"
#include "tests/sim/clock/storm.h"
#include "tests/sim/clocks.h"
#include "timesyncd/core/carrier.h"
#include "timesyncd/core/timesync.h"

#define SIM_EPOCHS_MAX 4096
#define SIM_MAX_PEERS  5
#define SIM_SAMPLE_NS  (100 * NS_PER_MS)

/* One request of a node and what came of it. */
struct pending {
	uint64_t number; /* 0 if no request is under way */
	int64_t t1_ns;
	/* The number of the last answered request, and that exchange with the
	 * answer's true departure time. `answered` is 0 once the core has been
	 * told of that time. */
	uint64_t answered;
	struct timesync_exchange last;
};

struct node {
	struct sim *sim;
	uint32_t index;
	uint32_t region;
	struct sim_clock clock;
	/* The rate of the random walk; clock.rate_ppb is this value,
	 * rounded. */
	double rate_ppb;
	struct timesync *timesync; /* NULL while the node is stopped */
	struct timesync_config config;
	struct upstream upstreams[POOL_MAX];
	bool unrouted; /* it reaches no server of the pool */
	uint64_t boot;
	uint64_t tick_number;
	uint32_t peers[TIMESYNC_PEERS_MAX];
	uint32_t peer_count;
	struct pending pending[TIMESYNC_PEERS_MAX];
	/* For each peer, the fastest exchange since that peer was last told of
	 * one. Its field `peer` is 0 if there is none. */
	struct timesync_exchange asked[TIMESYNC_PEERS_MAX];
	/* Added to the core's count of disruptions, so that the count never
	 * repeats after a restart. */
	uint32_t disruptions_base;
	struct carrier carrier; /* used only if scenario.ruled */
	bool lies;
	/* True if it tells the opposite lie to nodes with an odd index. */
	bool two_faced;
	bool cut;
	uint64_t packets; /* sent: requests and replies */
	uint64_t requests;
	uint64_t told_epoch; /* newest epoch it was told of */
};

enum sim_event_kind {
	SIM_TICK,
	SIM_REQUEST,
	SIM_REPLY,
	SIM_FOLLOW_UP,
	SIM_NTP, /* an answer of the pool */
	SIM_TIMEOUT,
	SIM_TOLD,
	SIM_LOOK, /* a node applies the mesh rule */
};

struct sim_event {
	int64_t at_ns;
	uint64_t order;
	enum sim_event_kind kind;
	uint32_t node; /* index of the node where it happens */
	uint32_t from; /* index of the other end */
	uint64_t number;
	bool follow_up;	     /* REQUEST: a follow-up is wanted */
	bool warns;	     /* REQUEST: see polling.h */
	/* REPLY: the sender's raw time at the departure. */
	int64_t departed_ns;
	/* TICK, TIMEOUT, LOOK: the run of the core that the event belongs
	 * to. */
	uint64_t boot;
	struct timesync_exchange exchange;
	struct ntp_packet ntp;
	/* The answering node's own exchange with the asker. Its field `peer` is
	 * 0 if there is none. */
	struct timesync_exchange told;
};

/* Cluster time of an epoch: the carrier's oscillator and a constant. */
struct epoch_truth {
	uint64_t number;
	uint32_t carrier;
	int64_t offset_ns; /* the epoch's time minus the oscillator */
};

struct burst {
	bool on;
	int64_t until_ns;
};

struct sim {
	const struct scenario *scenario;
	struct prng prng;
	int64_t now_ns;
	struct sim_event **heap;
	uint32_t heap_count, heap_capacity;
	uint64_t posted;
	uint64_t numbers;
	struct node *nodes;
	uint32_t count;
	uint64_t epoch; /* the newest epoch; 0 before the first */
	struct epoch_truth epochs[SIM_EPOCHS_MAX]; /* oldest first */
	uint32_t epoch_count;
	struct pool pool;
	struct storm storm;
	bool attacked; /* the way from node 1 to 2 takes longer */
	/* Queueing bursts on the links between the first four nodes. */
	struct burst bursts[4][4];
	/* The true time at which the last disturbance ends, which may be in the
	 * future; 0 if there was none. */
	int64_t fault_ns;
	bool tracing;
};

/* The defaults of raftfs.conf, without peers. */
struct timesync_config sim_usual_config(void);

struct sim *sim_new(const struct scenario *scenario, uint64_t seed,
		    bool tracing);
void sim_free(struct sim *sim);

/* Serve what happens until true time until_ns, wander included. */
void sim_run(struct sim *sim, int64_t until_ns);

void sim_start(struct sim *sim, uint32_t index);
void sim_stop(struct sim *sim, uint32_t index);

/* The next epoch, carried by this node, continuing the timeline. */
void sim_elect(struct sim *sim, uint32_t index);

/* The raw clock moves; its host notices 20 ms later. */
void sim_jump(struct sim *sim, uint32_t index, int64_t by_ns);

/* A sudden change of rate. */
void sim_rate_step(struct sim *sim, uint32_t index, double by_ppb);

/* Returns the index of the newest epoch's carrier, or sim->count if there is no
 * epoch yet. */
uint32_t sim_carrier(const struct sim *sim);

/* What a node publishes now, compared with the true time of the epoch it
 * names. */
struct sim_reading {
	bool usable;  /* there is an interval */
	bool holds;   /* the truth is inside */
	bool current; /* it names the newest epoch */
	enum timesync_quality quality;
	int64_t time_ns;  /* the estimate */
	int64_t error_ns; /* estimate minus truth */
	int64_t bound_ns; /* half the interval */
};

struct sim_reading sim_read(const struct sim *sim, uint32_t index);

#endif
