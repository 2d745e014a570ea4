/* Describes Raft messages as text, for the log of a simulator run. */
#ifndef RAFTFS_TESTS_SIM_NARRATE_H
#define RAFTFS_TESTS_SIM_NARRATE_H

#include "raftd/core/raft.h"
#include "tests/sim/world.h"

/* Adds a line about a message to the log of the run. `how` is "send" or "recv",
 * and node_id is the node that does it. */
void narrate_message(struct world *world, const char *how, uint32_t node_id,
		     const struct raft_message *m);

#endif
