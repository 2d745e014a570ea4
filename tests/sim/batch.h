/* Runs a set of seeds, each in its own process, and sums up the results.
 *
 * A seed that fails is run once more with its story kept, which prints the
 * report and shows that the seed replays: the digests must be equal. The first
 * seed of a set is always run twice for the same reason.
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
	struct sim_result *results; /* shared with the workers */
	uint64_t started;
	/* The process of each seed, in the order of their starts; 0 if it is
	 * not running. */
	pid_t *workers;
	uint64_t passed, failed;
};

/* By enum sim_scenario. */
extern const char *const batch_scenario_names[SCENARIO_COUNT];

/* Run all seeds and print the summary. Returns true if every seed passed and
 * replayed. A large set must also have exercised every essential rule
 * (coverage.h). */
bool batch_run_seeds(struct batch *batch);

#endif
