/* What a run of the clock simulator is made of, as data. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_SCENARIO_H
#define RAFTFS_TESTS_SIM_CLOCK_SCENARIO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct sim;

/* Figures are measured from warm_s on, over all nodes that do not carry the
 * timeline. */
struct scenario {
	const char *name;
	const char *about;
	uint32_t nodes;
	/* If not 0, the scenario runs in hierarchy.h, with `nodes` hosts in
	 * all. */
	uint32_t relays;
	uint32_t seconds;
	uint32_t warm_s;
	/* The network. Delays are one-way. */
	double delay_us;
	double jitter_us; /* mean of an exponential extra delay */
	/* Additional delay and jitter from a lower-numbered node to a higher
	 * one. */
	double down_delay_us, down_jitter_us;
	/* The time from T3 to the packet's true departure, which a follow-up
	 * reports. */
	double seal_us;
	double loss;
	/* The mean queueing delay of packets from node 1 during a burst. */
	double burst_us;
	double burst_s, calm_s;
	/* Added to the delay from node 1 to node 2 while sim.attacked is
	 * set. */
	double attack_us;
	/* True if the kernel reports TCP's round trips, which no attack
	 * delays. */
	bool probes;
	bool regions; /* Three regions, with delays of 0.1, 30 and 80 ms. */
	/* oscillators */
	/* The standard deviation of the rate's random step in each second. */
	double wander_ppb;
	/* If false, node 1's oscillator has the true rate. */
	bool leader_wanders;
	double start_ppm;    /* initial rates are within +- this */
	/* core settings */
	double sync_interval_s;
	double target_bound_us;
	double busy_bound_us; /* if not 0, all nodes are busy */
	uint32_t burst;
	uint32_t max_rate_ppm;
	uint32_t growth_ppm; /* 0 means max_rate_ppm */
	bool storm;	     /* storm.h */
	uint32_t own_servers; /* so many servers of the pool are private */
	/* True if there are no elections, and the mesh rule chooses the carrier
	 * (core/carrier.h). */
	bool ruled;
	bool utc;	     /* the timeline is a server's (server.h) */
	uint32_t pool;	     /* so many public servers give UTC (pool.h) */
	double pool_delay_us, pool_jitter_us;
	int64_t pool_start_s; /* UTC at the start; 0 for an ordinary day */
	/* True if errors are measured between the nodes, not against the
	 * truth. */
	bool pairwise;
	double recovered_us; /* |error| that counts as recovered */
	void (*each_second)(struct sim *sim, uint32_t second);
	/* Limits that the mean of a few seeds must keep; 0 means no limit. */
	struct {
		double rms_us, max_us, bound_mean_us, recover_s, usable_s;
		double packets_per_s; /* of one node */
		double pool_per_h; /* requests of all nodes to one server */
		/* True if every reading from warm_s on must have a bound. */
		bool always_bound;
	} target;
};

/* All of them; ends with a NULL name. */
extern const struct scenario scenarios[];

const struct scenario *scenario_by_name(const char *name);

#endif
