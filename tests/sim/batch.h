/* Runs the simulator for a set of seeds, each in its own process, and sums up
 * the results.
 *
 * A seed that fails is run once more, this time with a record of its events,
 * and its report is printed. The digests of both runs must be equal, which
 * shows that the run is deterministic. The first seed of a set is always run
 * twice, for the same check.
 */
#ifndef RAFTFS_TESTS_SIM_BATCH_H
#define RAFTFS_TESTS_SIM_BATCH_H

#include <sys/types.h>
#include <time.h>

#include "tests/sim/world.h"

struct batch {
	/* Shared by all runs, except for seed and node_count. */
	struct sim_options options;
	uint64_t first_seed, seed_count;
	uint32_t nodes; /* the cluster's size; 0 lets the seed choose */
	/* An enum sim_scenario. With -1, most seeds run `mixed`, and some run
	 * the others. */
	int scenario;
	uint32_t jobs;
	bool stop; /* stop at the first seed that fails */
	/* No seed starts after this wall time; 0 for no limit. */
	time_t until;
	/* the result of each seed, in memory that is shared with the worker
	 * processes */
	struct sim_result *results;
	uint64_t started;
	/* The process of each seed, in the order of their starts; 0 if it is
	 * not running. */
	pid_t *workers;
	uint64_t passed, failed;
};

/* The name of each scenario, indexed by enum sim_scenario. */
extern const char *const batch_scenario_names[SCENARIO_COUNT];

/* Runs all seeds and prints the summary. Returns true if every seed passed, and
 * every repeated run gave the same digest. A large set of seeds must also have
 * reached every event that coverage.h marks as essential. */
bool batch_run_seeds(struct batch *batch);

#endif
