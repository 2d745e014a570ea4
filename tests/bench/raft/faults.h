/* Measures the cluster during failures, and while it is idle. */
#ifndef RAFTFS_TESTS_BENCH_RAFT_FAULTS_H
#define RAFTFS_TESTS_BENCH_RAFT_FAULTS_H

#include "tests/bench/raft/cluster.h"

/* Kills the leader's raftd with SIGKILL, `rounds` times. Measures the time
 * until the other nodes acknowledge a write that began after the kill:
 * kill.median_ms and kill.max_ms. */
void faults_run_kills(struct cluster *cluster, unsigned int rounds);

/* Like faults_run_kills(), but with SIGSTOP: the leader falls silent, and
 * nobody reports its death. The figures are pause.*. */
void faults_run_pauses(struct cluster *cluster, unsigned int rounds);

/* Pauses the leader while writes are under way, and sends reads of random keys
 * as soon as its successor leads. The figures, each after `prefix`:
 *
 *   reads_5ms_percent    reads that were answered within 5 ms
 *   settled_5ms_percent  the same under a long-standing leader
 *   reads_100ms_percent  within 100 ms; the rest wait for a command in limbo
 *   first_write_ms       median time until the successor takes writes
 *   inherited            rounds in which there were commands in limbo
 */
void faults_run_limbo(struct cluster *cluster, const char *prefix,
		      unsigned int rounds);

/* Measures a cluster without clients. Prints the figures idle.cpu_percent,
 * idle.leader_cpu_percent and idle.fsyncs_s. */
void faults_run_idle(struct cluster *cluster);

#endif
