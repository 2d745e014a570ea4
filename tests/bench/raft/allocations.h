/* Checks that raftd does not allocate memory for each request. */
#ifndef RAFTFS_TESTS_BENCH_RAFT_ALLOCATIONS_H
#define RAFTFS_TESTS_BENCH_RAFT_ALLOCATIONS_H

#include <stdbool.h>

#include "tests/bench/raft/cluster.h"

/* Counts the calls of malloc and related functions in all raftds, first during
 * writes and then during reads through a follower. The raftds must run under
 * tests/system/shim/allocations.c, which writes its counts into `dir`. Prints
 * both counts, and returns true if neither grows with the number of
 * operations. */
bool allocations_stay(const struct cluster *cluster, const char *dir);

#endif
