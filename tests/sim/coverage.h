/* Counts which situations a simulator run has exercised. A set of seeds that
 * never meets a rule proves nothing about it.
 *
 * Each row of the table below is counted per seed, and main.c sums the counts.
 * A large set of seeds fails if a row that is marked essential stayed at 0. The
 * counts come from the outputs of the code under test, never from its private
 * state.
 */
#ifndef RAFTFS_TESTS_SIM_COVERAGE_H
#define RAFTFS_TESTS_SIM_COVERAGE_H

#include "raftd/core/raft.h"
#include "tests/sim/client/cache_counters.h"
#include "tests/sim/client/deleg_counters.h"
#include "tests/sim/client/lease_counters.h"
#include "tests/sim/daemon/counters.h"
#include "tests/sim/files/counters.h"

struct world;
struct node;

/*        name              text                          essential */
#define SIM_COVERAGE_MAP(X)                                                    \
	X(EVENTS, "events", true)                                              \
	X(ELECTIONS, "elections won", true)                                    \
	X(LEADER_CHANGES, "leader changes", true)                              \
	X(COMMITS, "entries committed", true)                                  \
	X(WRITES, "client writes", true)                                       \
	X(RETRIES, "client retries of unknown outcomes", true)                 \
	X(DUPLICATES, "retries answered exactly-once", true)                   \
	FILES_COVERAGE_MAP(X)                                                  \
	X(READS_LEASE, "reads by local lease", true)                           \
	X(READS_INHERITED, "reads by inherited lease", true)                   \
	X(READS_READER, "reads by a reader lease (L4)", true)                   \
	X(READS_PAST_RECEIVED, "such past entries that cannot change them",     \
	  true)                                                                \
	X(READER_WAITS, "commits that waited for a reader (L2)", true)          \
	X(READER_LEASES, "reader leases granted (L1)", true)                    \
	X(READS_EVENT_LEASE, "reads by lease inside raft", false)              \
	X(READS_QUORUM, "reads by quorum", true)                               \
	X(READS_FOLLOWER, "reads on followers", true)                          \
	X(G2_WAITS, "commits that waited for a lease (G2)", true)              \
	X(C1_BY_DURATION, "such waits counted without a clock (I6)", true)     \
	X(I10_SKIPS, "commits that need not wait: lease given up", true)       \
	X(I11_SKIPS, "commits that need not wait: lease died", true)           \
	X(GIFTS_REFUSED, "waits though the lease was given up (P)", true)      \
	X(G2_OUTLASTED, "such waits for a lease longer than the last (G2)",    \
	  true)                                                                \
	X(SETTINGS, "lease settings made by leaders (I8)", true)               \
	X(SETTINGS_OFF, "such that turn leases off", true)                     \
	X(SETTINGS_OUTLASTED, "such that a longer lease outlasts", true)       \
	X(SETTINGS_UNDONE, "lease settings that a truncation took back", true) \
	X(SETTINGS_INSTALLED, "snapshots that brought one (I9)", true)         \
	X(LIMBO_PARKS, "reads parked in limbo (G5)", true)                     \
	X(LIMBO_READS, "reads past a limbo that cannot change them (G4)", true) \
	X(LIMBO_PASSES, "reads by a quorum past limbo (G5)", true)             \
	X(RENEWALS, "leases renewed by promises (G7)", true)                   \
	X(EXTENSIONS, "leases renewed by an entry (G6)", true)                 \
	X(RELINQUISHED, "leases given up by an entry (I10)", true)             \
	X(I7_STEP_DOWNS, "leaders whose own clock broke (I7)", true)           \
	X(TIMEOUTS_TCP, "steps that went by round trips of TCP", true)          \
	X(TIMEOUTS_EXCHANGE, "steps that went by that of the exchange", true)   \
	X(QUORUM_LOST, "leaders that lost their quorum", true)                 \
	X(RESTS, "heartbeats that announced a rest", true)                     \
	X(HEARTBEATS_HALVED, "heartbeats halved for a clock", true)            \
	X(HEARTBEATS_RARE, "heartbeats stretched by round trips", true)        \
	X(PREVOTES_REFUSED, "pre-votes refused", true)                         \
	X(VOTES_REFUSED, "votes refused", true)                                \
	X(LOGS_PARTED, "entries refused: logs part", true)                     \
	X(TOOK_OVER, "candidates told to stand", true)                         \
	X(BACK_PRESSURE, "commands refused: no room", false)                   \
	X(TRUNCATIONS, "log truncations", true)                                \
	X(COMPACTIONS, "log compactions", true)                                \
	X(SNAPSHOTS_SENT, "snapshots streamed", true)                          \
	X(SNAPSHOTS_INSTALLED, "snapshots installed", true)                    \
	X(RECALLS, "reads of the disk for a follower", true)                   \
	X(SNAPSHOTS_FAILED, "snapshot streams broken", true)                   \
	X(HEALTHY_KILLS, "nodes killed while status was healthy", false)       \
	X(TORN_TAILS, "torn log tails", true)                                  \
	X(CACHED_TAILS, "log tails that only the page cache had", true)        \
	X(HARD_STATE_LOST, "crashes before a hard state was durable", true)    \
	X(CRASHES, "process crashes", true)                                    \
	X(REBOOTS, "machine reboots", true)                                    \
	X(PAUSES, "process pauses", true)                                      \
	X(PAUSES_MID_STEP, "pauses between decision and sending", true)        \
	X(PARTITIONS, "partitions", true)                                      \
	X(PARTITIONS_ONE_WAY, "one-way partitions", true)                      \
	X(PARTITIONS_BRIDGE, "bridge partitions", true)                        \
	X(STREAM_RESETS, "stream resets", true)                                \
	X(STALE_DELIVERIES, "messages delivered after a heal", true)           \
	X(SLOW_DISKS, "slow disks", true)                                      \
	X(FSYNC_FAILED, "flushes that failed, which is final", true)           \
	X(DISK_FULL, "disks that were full for a while", true)                 \
	X(FULL_REFUSALS, "commands and entries refused by a full disk", true)  \
	X(ROT, "durable entries that went bad", true)                          \
	X(MISDIRECTED, "writes to the wrong place", true)                      \
	X(DAMAGE_FOUND, "damaged logs found at a start", true)                 \
	X(DAMAGE_MENDED, "damaged logs repaired from peers", true)             \
	X(CLOCKLESS, "nodes without a clock", true)                            \
	X(FROZEN_PAGES, "clock pages that nobody writes", true)                \
	X(WALL_STEPS, "wall clocks that stepped", true)                        \
	X(WILD_SPELLS, "spells of doubled, lost and overtaking messages", true) \
	X(DOUBLED, "messages delivered twice", true)                           \
	X(DELAY_STORMS, "delay storms", true)                                  \
	X(PAIRS_CUT, "pairs that do not hear each other", true)                \
	X(FIGURE_8, "times the paper's figure 8 was played", true)             \
	X(FORGOTTEN_VOTES, "voters that died with their vote given", true)     \
	X(DISRUPTIONS, "raw clock disruptions", true)                          \
	X(WAKES_UNNOTICED, "raftd awake before timesyncd knows", true)         \
	X(TRANSFERS, "leadership transfers", true)                             \
	X(PEER_LOST, "peer-lost hints", true)                                  \
	X(DEATHS, "death notices of leaders", true)                            \
	X(PACKETS_LOST, "clock packets lost", true)                            \
	X(CLOCK_SYNCED, "clocks that became synced", true)                     \
	X(CLOCK_HOLDOVER, "clocks that went into holdover", true)              \
	X(CLOCK_DISRUPTED, "clocks that became disrupted", true)               \
	X(BOUND_CHECKS, "clock bounds compared with the truth", true)          \
	X(HANDOVERS, "timelines handed over", true)                            \
	X(LEASES_SHOWN, "leases shown on a page", true)                        \
	DAEMON_COVERAGE_MAP(X)                                                 \
	X(LOCKS_SURVIVED, "locks kept through a crash of their mount", true)   \
	X(LOCK_CALLS_CRASHED, "crashes during a change of locks", true)        \
	X(LOCKS_RECLAIMED, "files whose locks went on in a new session",       \
	  false)                                                               \
	X(LOCKS_TAKEN, "files whose locks were lost with a session", false)    \
	X(HEIRS_ABANDONED, "sessions abandoned with reclaimed locks", false)   \
	X(UNLOCKS_WAITED, "unlocks that waited for unsent changes", false)     \
	X(LOCK_STOPS, "mounts stopped by a lost lock", false)                  \
	X(SHARED_GRANTS, "locks granted under a shared delegation", false) \
	X(SHARES_RECALLED, "shared lock delegations recalled", false) \
	X(PROGRAMS_REFUSED, "opens refused for a program's lock", false) \
	X(PROGRAMS_BROKEN, "program locks of silent mounts broken", false) \
	DELEG_COVERAGE_MAP(X)                                                  \
	LEASE_COVERAGE_MAP(X)                                                  \
	X(OWNER_TAKES, "directories taken by an owner", false)                 \
	X(OWNER_CONFIRMS, "tokens of owners confirmed", false)                 \
	X(OWNER_STOPS, "owners stopped by a take-over", false)                 \
	X(OWNER_RELEASES, "owners released by a driver", false)                \
	CACHE_COVERAGE_MAP(X)                                                  \
	X(OUTAGES, "outages of all machines", true)                            \
	X(COLD_STARTS, "timelines opened after a reboot of their quorum", true) \
	X(TIME_LOST, "timelines that began behind after a reboot", false)      \
	X(TIME_OVERTAKEN, "leads checked after an older epoch ran ahead", false) \
	X(TIME_LEADS, "timelines whose lead was checked", true)                \
	X(TIME_EXTERNAL, "timelines opened under an external reference", true) \
	X(TIME_RESTARTS, "restarts of daemons on all nodes at once", true)     \
	X(REFERENCE_STEPS, "steps of the external reference", true)            \
	X(CHANGES, "changes of the membership begun", true)                    \
	X(CHANGES_BUSY, "such changes refused: one at a time", true)           \
	X(CHANGES_JOINT, "joint memberships", true)                            \
	X(CHANGES_DONE, "joint memberships that ended", true)                  \
	X(CHANGES_UNDONE, "changes that a truncation took back", true)         \
	X(ELECTIONS_JOINT, "elections by a joint membership", true)            \
	X(LEADERS_REMOVED, "leaders that removed themselves", true)            \
	X(MACHINES_LOST, "machines lost for good", true)                       \
	X(PROMOTIONS, "learners that became voters", true)                     \
	X(DISKS_LOST_EARLY, "disks lost before any founder was marked", true)  \
	X(DISKS_LOST, "founders' disks lost later", true)                      \
	X(FOUNDED_ANEW, "such founders that began anew", true)                 \
	X(SHUT_OUT, "such founders that were shut out", true)

enum coverage {
#define X(name, text, essential) COVER_##name,
	SIM_COVERAGE_MAP(X)
#undef X
		COVER_COUNT
};

/* A node's Raft state before a step, to find out what the step has changed. */
struct coverage_before {
	enum raft_role role;
	uint64_t term;
	uint64_t commit_index;
	uint32_t disruptions;
	struct raft_counters counters;
};

struct coverage_before coverage_before(const struct node *node);

/* Counts what one step of the node's Raft core has exercised. node->host.view
 * and node->host.effects must still be that step's results. */
void coverage_step(struct world *world, struct node *node,
		   const struct raft_event *event,
		   const struct coverage_before *before);

#endif
