/* Measures how long a cluster is unavailable after a failure. The program that
 * runs the benchmark causes the failure, and announces it on standard input.
 * The benchmark then times the first successful write and read. */
#ifndef RAFTFS_CLIENT_BENCH_FAILOVER_H
#define RAFTFS_CLIENT_BENCH_FAILOVER_H

#include <stdbool.h>
#include <stdint.h>

/* Opens one connection for writes and one for reads at each endpoint, prints
 * "ready", and waits for a line on standard input. Then prints "WRITE READ":
 * the CLOCK_MONOTONIC times, in nanoseconds, of the first successful write and
 * the first successful linearizable read that began after that line. Repeats
 * this `rounds` times, or until the input ends. Returns false, with the reason
 * on standard error, if it could not begin or if an operation did not succeed
 * within timeout_ns. */
bool failover_run(const char *endpoints, uint32_t rounds, int64_t timeout_ns);

#endif
