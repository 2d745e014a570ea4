/* The parameters of each scenario of the clock simulator. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_SCENARIO_H
#define RAFTFS_TESTS_SIM_CLOCK_SCENARIO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct sim;

/* Results are measured from second warm_s on. They cover all nodes but the one
 * whose clock defines the time. */
struct scenario {
	const char *name;
	const char *about;
	uint32_t nodes;
	/* The number of hosts that pass time on to others. If it is not 0,
	 * hierarchy.h runs the scenario, with `nodes` hosts in all. */
	uint32_t relays;
	uint32_t seconds;
	uint32_t warm_s;
	/* The network. Delays are one-way. */
	double delay_us;
	double jitter_us; /* mean of an exponential extra delay */
	/* Additional delay and jitter from a lower-numbered node to a higher
	 * one. */
	double down_delay_us, down_jitter_us;
	/* A server writes the departure timestamp (T3) into its answer this
	 * long before the answer really leaves. A follow-up packet reports the
	 * true departure time. */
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
	/* The standard deviation of the random change of an oscillator's rate
	 * in each second. */
	double wander_ppb;
	/* If false, node 1's oscillator has the true rate. */
	bool leader_wanders;
	/* The oscillators' initial rate errors are within plus or minus this.
	 */
	double start_ppm;
	/* core settings */
	double sync_interval_s;
	double target_bound_us;
	/* If not 0, all nodes count as busy, and aim at this tighter error
	 * bound. */
	double busy_bound_us;
	uint32_t burst;
	uint32_t max_rate_ppm;
	/* By how much a clock's rate is assumed to differ from its measured
	 * mean, at most. 0 means max_rate_ppm. */
	uint32_t growth_ppm;
	/* True to inject the random clock faults of storm.h. */
	bool storm;
	/* How many of the `pool` servers are private instead of public. */
	uint32_t own_servers;
	/* True if there are no Raft elections. The nodes then choose by
	 * themselves whose clock defines the time (core/carrier.h). */
	bool ruled;
	/* True if the nodes follow one NTP server on node 1's host (server.h).
	 */
	bool utc;
	uint32_t pool;	     /* The number of public NTP servers (pool.h). */
	double pool_delay_us, pool_jitter_us;
	int64_t pool_start_s; /* UTC at the start; 0 for an ordinary day */
	/* True if errors are measured between the nodes, not against the
	 * truth. */
	bool pairwise;
	/* After a fault, a clock counts as recovered once its error is within
	 * this. */
	double recovered_us;
	void (*each_second)(struct sim *sim, uint32_t second);
	/* Upper limits for the results, each averaged over runs with a few
	 * random seeds; 0 means no limit. */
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
