/* Measures one client that sends one write at a time, in turns with the host's
 * lower limits (floors.h). */
#ifndef RAFTFS_TESTS_BENCH_RAFT_LONE_H
#define RAFTFS_TESTS_BENCH_RAFT_LONE_H

#include "tests/bench/raft/cluster.h"

/* Runs `rounds` short rounds, each of which measures the floors and then
 * writes. Host and disk behave alike within a round, so the median of the
 * rounds' ratios shows what raftd adds. Prints put.1.p50_us, floor.*, and
 * put.1.ratio_floor: the time of a write, divided by that of two echoes and one
 * durable write. */
void lone_run(const struct cluster *cluster, const char *dir, uint16_t port,
	      unsigned int rounds);

#endif
