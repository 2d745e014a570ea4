/* The clock simulator: clusters of clock cores on simulated oscillators and
 * networks, without Raft.
 *
 * A run has one seed, one event queue, and a true time in ns. Each node runs
 * the real timesync core. The scenario names the leaders, or the nodes choose
 * one (core/carrier.h). The cluster's time follows the leader's oscillator
 * (tests/sim/clocks.h), even after that node has stopped. Every interval that a
 * node publishes is compared with that time.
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

/* A node's request to one peer, and the last answer of that peer. */
struct pending {
	uint64_t number; /* 0 if no request is under way */
	int64_t t1_ns;
	/* `answered` is the number of the last answered request. `last` is that
	 * exchange, with the true time at which the answer left the peer.
	 * `answered` is reset to 0 once the clock core has been told that
	 * departure time. */
	uint64_t answered;
	struct timesync_exchange last;
};

struct node {
	struct sim *sim;
	uint32_t index;
	uint32_t region;
	struct sim_clock clock;
	/* The oscillator's rate error, which follows a random walk.
	 * clock.rate_ppb is this value, rounded. */
	double rate_ppb;
	struct timesync *timesync; /* NULL while the node is stopped */
	struct timesync_config config;
	struct upstream upstreams[POOL_MAX];
	bool unrouted; /* true if it cannot reach any public NTP server */
	uint64_t boot;
	uint64_t tick_number;
	uint32_t peers[TIMESYNC_PEERS_MAX];
	uint32_t peer_count;
	struct pending pending[TIMESYNC_PEERS_MAX];
	/* For each peer, this node's fastest exchange with it that the peer has
	 * not been told of yet. The next reply to that peer reports the
	 * exchange. Its field `peer` is 0 if there is none. */
	struct timesync_exchange asked[TIMESYNC_PEERS_MAX];
	/* Added to the core's count of clock jumps (disruptions), so that the
	 * count never repeats after a restart. */
	uint32_t disruptions_base;
	/* Chooses the leader; used only if scenario.ruled is set. */
	struct carrier carrier;
	bool lies;
	/* True if this node, when it lies about the time, tells different lies:
	 * nodes with an odd index get the error with the opposite sign. */
	bool two_faced;
	bool cut;
	uint64_t packets; /* sent: requests and replies */
	uint64_t requests;
	/* The newest epoch (leader's term) that the node was told of. */
	uint64_t told_epoch;
};

enum sim_event_kind {
	SIM_TICK,
	SIM_REQUEST,
	SIM_REPLY,
	SIM_FOLLOW_UP,
	SIM_NTP, /* an answer of a public NTP server arrives */
	SIM_TIMEOUT,
	SIM_TOLD,
	SIM_LOOK, /* a node without Raft checks who should lead */
};

struct sim_event {
	int64_t at_ns;
	uint64_t order;
	enum sim_event_kind kind;
	uint32_t node; /* index of the node where it happens */
	uint32_t from; /* index of the other end */
	uint64_t number;
	/* In a request: the asker wants a follow-up with the answer's true
	 * departure time. */
	bool follow_up;
	/* In a request: the asker warns that its error bound for UTC was wrong
	 * (polling.h). */
	bool warns;
	/* In a reply: the sender's raw time at the true departure. */
	int64_t departed_ns;
	/* For TICK, TIMEOUT and LOOK: the node's `boot` when the event was
	 * posted, which tells whether the node has restarted since. */
	uint64_t boot;
	struct timesync_exchange exchange;
	struct ntp_packet ntp;
	/* In a reply: an earlier exchange in which the answering node asked
	 * this node. Its field `peer` is 0 if there is none. */
	struct timesync_exchange told;
};

/* The true cluster time during one leader's epoch: the oscillator of that node
 * (`carrier`) plus a constant. */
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
	/* True while an attacker delays the packets from node 1 to node 2. */
	bool attacked;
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

/* Runs all events until the true time until_ns, including the random changes of
 * the oscillators' rates. */
void sim_run(struct sim *sim, int64_t until_ns);

void sim_start(struct sim *sim, uint32_t index);
void sim_stop(struct sim *sim, uint32_t index);

/* Makes this node the leader of the next epoch. Its clock continues the
 * cluster's time without a jump. */
void sim_elect(struct sim *sim, uint32_t index);

/* Makes the node's raw clock jump by by_ns. Its host notices that 20 ms later.
 */
void sim_jump(struct sim *sim, uint32_t index, int64_t by_ns);

/* Changes the rate of the node's oscillator at once, by by_ppb. */
void sim_rate_step(struct sim *sim, uint32_t index, double by_ppb);

/* Returns the index of the node whose clock defines the time in the newest
 * epoch, or sim->count if there is no epoch yet. */
uint32_t sim_carrier(const struct sim *sim);

/* What a node publishes now, compared with the true time of the epoch it
 * names. */
struct sim_reading {
	bool usable;  /* the clock has an error bound */
	bool holds;   /* the true time is within that bound */
	bool current; /* it names the newest epoch */
	enum timesync_quality quality;
	int64_t time_ns;  /* the estimate */
	int64_t error_ns; /* estimate minus truth */
	int64_t bound_ns; /* the error bound */
};

struct sim_reading sim_read(const struct sim *sim, uint32_t index);

#endif
