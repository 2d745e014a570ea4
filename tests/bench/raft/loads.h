/* Measures throughput and latency under load, with the same code for raftfs and
 * etcd. */
#ifndef RAFTFS_TESTS_BENCH_RAFT_LOADS_H
#define RAFTFS_TESTS_BENCH_RAFT_LOADS_H

#include "tests/bench/raft/cluster.h"
#include "tests/bench/raft/driver.h"

/* Runs puts and linearizable reads (lread) with 1, 16, 64 and 256 clients, and
 * prints ops_s, p50_us and p99_us. For 256 writers and for 64 readers it also
 * prints the servers' CPU time per operation. */
void loads_run(const char *prefix, const struct driver_protocol *protocol,
	       uint16_t port, const pid_t *pids, unsigned int pid_count);

/* Calls loads_run() for the raftfs cluster. It also prints how many extra
 * messages and syncs a read under a leader lease costs, as the raftds count
 * them. */
void loads_run_ours(const struct cluster *cluster, uint32_t leader);

/* Prints the mean CPU use of these idle processes, in percent of a core. */
void loads_run_idle(const char *prefix, const pid_t *pids,
		    unsigned int pid_count);

#endif
