/* The simulator's coverage counters for nodes that run the real storaged. Each
 * row is X(name, text, essential); tests/sim/coverage.h explains them. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_COUNTERS_H
#define RAFTFS_TESTS_SIM_DAEMON_COUNTERS_H

#define DAEMON_COVERAGE_MAP(X)                                                 \
	X(FOUNDED_APART, "clusters founded with an absent node", false)        \
	X(POLLS_COMBINED, "polls for several kinds of recall", false)          \
	X(FOUNDED_OLD, "logs that began with an old format", false)            \
	X(CHUNKS_PUT, "chunks sent to peers", true)                            \
	X(CHUNKS_CASCADED, "chunks that a peer had to pass on", true)          \
	X(PEERS_ASIDE, "reports of a bad hop in a cascade", true)              \
	X(CHUNKS_FETCHED, "chunks that peers asked for", true)                 \
	X(CHUNKS_GARBLED, "chunks garbled between nodes", false)               \
	X(CHUNKS_ROTTEN, "chunks that went bad on a disk", false)              \
	X(RELAYS, "messages of storaged by way of raftd", true)                \
	X(CHECKPOINTS, "checkpoints told to raftd", true)                      \
	X(CHECKPOINTS_RESTORED, "peers' checkpoints restored", true)           \
	X(STORAGED_BEHIND, "storageds behind their own log", false)            \
	X(STORAGED_STOPS, "orderly stops of storaged", true)                   \
	X(JOBS_STRUCK, "storageds that died right after a job", true)          \
	X(LEADERS_UNFIT, "leaders that became unfit to lead", true)            \
	X(DISKS_DROPPED, "disks that returned without a reboot", true)         \
	X(RECORDS_GIVEN_UP, "unwritten records left to the peers", true)       \
	X(STORAGED_EXITS, "storageds that gave up", false)                     \
	X(STORAGED_WIPED, "directories of storaged lost", false)               \
	X(IMAGES, "disks put back to an image", false)                         \
	X(IMAGES_OF_LEADERS, "leaders stopped for that", false)                \
	X(IMAGES_OLD, "images older than the node's snapshot", false)          \
	X(FILES_DAMAGED, "files of any kind damaged", false)                   \
	X(SECTOR_READS, "reads that met a bad sector", false)                  \
	X(SECTOR_WRITES, "writes that met a bad sector", false)                \
	X(STATES_KEPT, "states kept for a damaged checkpoint", false)          \
	X(WRONG_APPLIES, "entries applied wrongly", false)                     \
	X(REBUILDS, "states given up for that", false)                         \
	X(LAGS, "moments with a lag that status must show", false)             \
	X(TAILS_LOST, "files shortened by a power cut", true)                  \
	X(DELETES_UNDONE, "deleted chunks back after a power cut", false)      \
	X(WRITES_REFUSED, "storaged's writes to a full disk", false)           \
	X(SYNCS_REFUSED, "storaged's syncs that failed", false)                \
	X(WIRES_RESET, "storaged's connections reset", true)                   \
	X(WIRES_TIMED_OUT, "storaged's connections timed out", true)           \
	X(LONG_FAULTS, "faults as long as a session or longer", true)          \
	X(CLIENTS_FROZEN, "clients frozen", false)                             \
	X(CLIENTS_SUSPENDED, "clients suspended", false)                       \
	X(CLIENTS_CUT_OFF, "clients cut off", false)

#endif
