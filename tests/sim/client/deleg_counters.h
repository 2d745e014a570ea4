/* The events that the simulator counts for mounts with directory delegations
 * ("holds"), as rows for tests/sim/coverage.h. */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_COUNTERS_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_COUNTERS_H

#define DELEG_COVERAGE_MAP(X)                                                  \
	X(HOLDS, "holds begun", true)                                          \
	X(HOLDS_JOINED, "directories added to a hold", true)                   \
	X(HELD_AHEAD, "directories found in a hold", false)                    \
	X(OLD_FILES_WRITTEN, "held writes to adopted files", false)            \
	X(HELD_ANSWERS, "answers from a held tree", true)                      \
	X(HOLDS_RECALLED, "recalls of a hold in use", true)                    \
	X(STRAY_HOLDS_RECALLED, "recalls of a hold not in use", false)         \
	X(READERS_TURNS, "turns that a holder gave to readers", true)          \
	X(TURNS_ENDED, "holds that went on after such a turn", true)           \
	X(LOOSE_FILES, "files that joined a hold alone", true)                 \
	X(CREATES_WITH_PARTS, "such creates that carried changes", false)      \
	X(CREATES_REFUSED, "such creates that failed", false)                  \
	X(HOLD_LEASES_OVER, "leases of holds that ran out", true)              \
	X(BATCHES_REPEATED, "batches repeated by a holder", true)              \
	X(DEPOSITS, "held writes stored as chunks", false)                     \
	X(RECEIPTS_VOID, "batches with a void chunk", false)                   \
	X(LATE_BATCHES, "late batches applied", false)                         \
	X(OUTBOXES_RESTORED, "outboxes rebuilt from their copies", false)      \
	X(RESERVATIONS, "reservations in quotas", false)                       \
	X(RESERVATIONS_REFUSED, "reservations refused", false)                 \
	X(QUOTA_REFUSALS, "changes refused by a quota", false)                 \
	X(CACHED_WRITES, "writes cached under a hold", false)                  \
	X(CACHED_REFUSED, "such writes refused, with the mount going on",      \
	  false)                                                               \
	X(LATE_TIMES, "late batches whose times were checked", false)          \
	X(LAPSES_ASKED, "lapsed holds asked for cached data", false)           \
	X(CHANGES_OVERTAKEN, "unsent changes overtaken by others", false)      \
	X(GUARDS_AWAITED, "looks at a lapsed hold with a waiter", false)       \
	X(HOLD_LOSSES, "mounts stopped by a loss", false)                      \
	X(HELD_CHANGES_LOST, "held changes that never took effect", false)     \
	X(HOLDERS_KILLED, "mounts with -o commit killed", false)               \
	X(HOLDERS_UNMOUNTED, "mounts with -o commit unmounted", false)

#endif
