/* Measures the latency of one client that sends one write at a time. In
 * between, it measures the host's raw TCP echo and durable write (floors.h),
 * for comparison. */
#ifndef RAFTFS_TESTS_BENCH_RAFT_LONE_H
#define RAFTFS_TESTS_BENCH_RAFT_LONE_H

#include "tests/bench/raft/cluster.h"

/* Runs `rounds` short rounds. Each round measures the host's raw TCP echo and
 * durable write (the "floors"), and then writes through raftd. Host and disk
 * behave alike within a round, so the median of the rounds' ratios shows what
 * raftd adds.
 *
 * Prints put.1.p50_us, floor.*, and put.1.ratio_floor. That ratio is the time
 * of a write, divided by the time of two echoes and one durable write.
 */
void lone_run(const struct cluster *cluster, const char *dir, uint16_t port,
	      unsigned int rounds);

#endif
