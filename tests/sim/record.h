/* Writes the trace: all observable events of a run, which the independent model
 * in tests/sim/replay checks.
 *
 * tests/sim/replay/trace.h describes the lines. The model shares nothing else
 * with the simulator.
 */
#ifndef RAFTFS_TESTS_SIM_RECORD_H
#define RAFTFS_TESTS_SIM_RECORD_H

#include "tests/sim/node.h"

/* options.record names the file. If it is NULL, there is no trace, and the
 * functions below cost nothing. */
void record_open(struct world *world);
void record_close(struct world *world);

/* Writes a trace line about the node with this id, or with 0 about the whole
 * simulation. The line begins with the time. */
void record_line(struct world *world, uint32_t node_id, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
#define record(world, node_id, ...)                                            \
	do {                                                                   \
		if ((world)->record)                                           \
			record_line(world, node_id, __VA_ARGS__);              \
	} while (0)

/* Record that raftd has started, with the content of its disk. */
void record_start(struct world *world, const struct node *node);

/* Record a step's hard state, role, log and commit index. Call it before any
 * effect of the step is carried out. */
void record_step(struct world *world, const struct node *node);

void record_message(struct world *world, const struct node *node,
		    const struct raft_message *message);

#endif
