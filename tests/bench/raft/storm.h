/* Measures a cluster in which nothing fails, but whose overloaded host delays
 * everything. The caller must cause that overload. */
#ifndef RAFTFS_TESTS_BENCH_RAFT_STORM_H
#define RAFTFS_TESTS_BENCH_RAFT_STORM_H

#include "tests/bench/raft/cluster.h"
#include "tests/bench/raft/driver.h"

/* Runs one client that writes and rests in turns, for `seconds`. It prints:
 *
 *   storm.elections         the rise of the term
 *   storm.silence_max_ms    longest time that a follower heard no leader
 *   storm.stall_max_ms      longest turn of a raftd's loop
 *   storm.hurried_s         turns a second that needed real-time priority
 *   storm.host_late_max_ms  longest delay of a real-time thread
 *   storm.writes_s          writes a second
 *   storm.slowest_ms        the slowest write
 */
void storm_run(const struct cluster *cluster, unsigned int seconds);

/* Runs the client of storm_run() against another system, such as etcd. Prints
 * only storm.writes_s and storm.slowest_ms. */
void storm_write(const char *prefix, const struct driver_protocol *protocol,
		 uint16_t port, unsigned int seconds);

#endif
