/* Simulated operators change the lease duration at any time, on one node or on
 * all. A leader writes it to the log as a "setting". An entry's lease duration
 * is that of the newest setting in the log (I8), and a snapshot carries that
 * setting (I9). The invariants:
 *
 *  setting      the setting that a core uses at its commit index, or gives to
 *               a snapshot, equals what the recorded entries say (facts.h)
 *  one-setting  a leader writes a setting only after an entry of its term and
 *               the previous setting are committed
 */
#ifndef RAFTFS_TESTS_SIM_SETTINGS_H
#define RAFTFS_TESTS_SIM_SETTINGS_H

#include "tests/sim/facts.h"
#include "tests/sim/node.h"

void settings_init(struct world *world);
void settings_next(struct world *world, struct event *event);
/* Returns the lease duration for the configuration file of a new node. */
int64_t settings_file_ns(const struct world *world);
/* Returns the longest lease duration that any node's file ever had. */
int64_t settings_longest_ns(const struct world *world);

/* The handler of EVENT_RAFT_LEASE: raftd takes the new lease duration from its
 * configuration file. */
void settings_reload(struct world *world, struct event *event);

/* Returns the lease duration that the log has set up to the entry `fact`. A
 * NULL fact means an empty log. */
struct raft_window settings_window(const struct fact *fact);

/* Call it before a node's log is truncated. */
void settings_truncated(struct world *world, const struct node *node,
			uint64_t from);

/* Check the lease duration that the Raft core uses. Call the first after each
 * step. The second checks the value that the core reports for a snapshot at
 * `index`. */
void settings_check(struct world *world, struct node *node);
void settings_check_at(struct world *world, struct node *node, uint64_t index,
		       const struct raft_window *window);

#endif
