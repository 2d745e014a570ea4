/* The simulator's coverage counters for mounts with -o lease. Each row is
 * X(name, text, essential); tests/sim/coverage.h explains them. */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_COUNTERS_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_COUNTERS_H

#define LEASE_COVERAGE_MAP(X)                                                  \
	X(LENT_ATTRS, "looks at attributes that a kernel had", true)           \
	X(LENT_NAMES, "looks at names that a kernel had", true)                \
	X(LEASE_PROOFS, "answers from a remote mount's cache", true)           \
	X(LEASE_RETURNS, "recalls of a lease answered", true)                  \
	X(LEASES_REGAINED, "dormant inodes asked for again", true)             \
	X(LEASE_BREAKS, "entries that break leases", true)                     \
	X(LEASE_DOUBTS, "changes under a lease with unknown outcome", false)   \
	X(LEASE_BATCHES, "changes under a lease and a hold", true)             \
	X(LATE_REPLIES, "replies that lost their timeouts", false)             \
	X(GATE_DROPS, "changed names dropped at a gate", true)                 \
	X(GATE_TIMEOUTS, "changed names waited out at a gate", false)          \
	X(LESSEES_KILLED, "mounts with -o lease killed", false)                \
	X(WRITERS_FIRST, "lease requests while a writer waits", true)          \
	X(TIMED_WRITES, "changes timed against leases", true)

#endif
