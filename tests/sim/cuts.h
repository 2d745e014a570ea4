/* Network partitions of several shapes. Nodes are given by index, and a `side`
 * is a set of nodes with the bits 1 << index. */
#ifndef RAFTFS_TESTS_SIM_CUTS_H
#define RAFTFS_TESTS_SIM_CUTS_H

#include "tests/sim/world.h"

/* Cuts off the node `alone`. With `in`, the node hears nobody. With `out`,
 * nobody hears it. */
void cuts_one(struct world *world, uint32_t alone, bool in, bool out,
	      int64_t duration_ns);

void cuts_halves(struct world *world, uint32_t side, int64_t duration_ns);

/* Cuts the link between nodes a and b. All other nodes still hear both. */
void cuts_pair(struct world *world, uint32_t a, uint32_t b,
	       int64_t duration_ns);

/* Splits the cluster into `side` and the rest. Only the node `seer` still
 * reaches both halves. */
void cuts_bridge(struct world *world, uint32_t seer, uint32_t side,
		 int64_t duration_ns);

#endif
