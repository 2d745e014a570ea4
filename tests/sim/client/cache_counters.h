/* The events of the mount's write cache that the simulator counts, as rows for
 * tests/sim/coverage.h. Runs of the scenario `cache` must reach each event from
 * the first row to CACHE_KILLED. Runs of mixed scenarios need not reach any. */
#ifndef RAFTFS_TESTS_SIM_CLIENT_CACHE_COUNTERS_H
#define RAFTFS_TESTS_SIM_CLIENT_CACHE_COUNTERS_H

#define CACHE_COVERAGE_MAP(X)                                                  \
	X(CACHE_TAKES, "file delegations taken", false)                        \
	X(CACHE_CONFIRMS, "file delegations confirmed", false)                 \
	X(CACHE_RECALLS, "recalls of file delegations heard", false)           \
	X(CACHE_BREAKS, "file delegations broken", false)                      \
	X(CACHE_OVERLAYS, "reads that showed uncommitted data", false)         \
	X(CACHE_FOLLOWED, "reads that had to see such data elsewhere", false)  \
	X(CACHE_TIMES, "times compared before and after a commit", false)      \
	X(CACHE_SCATTERED, "commands with several ranges", false)              \
	X(CACHE_LATE, "write-backs committed after a break", false)            \
	X(CACHE_REFUSED, "refused writes that stopped one file", false)        \
	X(CACHE_SYNCS, "write caches synced", false)                           \
	X(CACHE_APPENDS, "cached appends committed", false)                    \
	X(CACHE_OUTWAITED, "write-backs that outlasted a time limit", false)   \
	X(CACHE_KEPT_ANSWERS, "first answers from expired sessions", false)    \
	X(CACHE_PROOFS, "proofs that a change never happened", false)          \
	X(CACHE_CARRIED, "writes committed in a later session", false)         \
	X(CACHE_FENCED, "writes lost with their lock", false)                  \
	X(CACHE_OVERTAKEN, "writes lost to another client", false)             \
	X(CACHE_CRASHES, "crashes with cached writes", false)                  \
	X(CACHE_PROBED_DONE, "probes that found a change done", false)         \
	X(CACHE_PROBED_UNDONE, "probes that found it undone", false)           \
	X(CACHE_KILLED, "mounts with a write cache killed", false)             \
	X(CACHE_LATE_TIMES, "times compared across a break", false)

#endif
