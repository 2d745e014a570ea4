/* The simulator's coverage counters for the clients that send file operations
 * straight to storaged. Each row is X(name, text, essential);
 * tests/sim/coverage.h explains them. */
#ifndef RAFTFS_TESTS_SIM_FILES_COUNTERS_H
#define RAFTFS_TESTS_SIM_FILES_COUNTERS_H

#define FILES_COVERAGE_MAP(X)                                                  \
	X(FILE_CHANGES, "changes of files compared with the model", true)      \
	X(FILE_READS, "reads of files compared with the model", true)          \
	X(FILE_PAST_READS, "reads of snapshots compared with the model", true) \
	X(FILE_RETRIES, "requests repeated without a clear outcome", true)     \
	X(FILE_DUPLICATES, "changes that were logged again", true)             \
	X(FILE_UNKNOWN, "replies that the outcome is unknown", true)           \
	X(FILE_REFUSALS, "replies that a change did not happen", true)         \
	X(FILE_LATE_READS, "reads behind an outdated read index", true)        \
	X(FILE_DEPOSALS, "leaders deposed while sessions were opened", true)   \
	X(FILE_GARBLINGS, "uploads garbled beside a blocked peer", true)       \
	X(FILE_RELOCATIONS, "files compacted with their past", false)          \
	X(FILE_COMPACTIONS, "files compacted amid faults", false)              \
	X(WINDOW_THINNED, "entries that thinned the default window", false)    \
	X(WINDOW_SHORTENED, "entries that cut off its oldest part", false)     \
	X(PAST_SHOWN, "files of the default window that were shown", false)    \
	X(PAST_HIDDEN, "such that the present rights hid", false)              \
	X(PAST_TOO_EARLY, "trees hidden from a client admitted later", false)  \
	X(PAST_WATCHED, "changes in watches checked for their rights", false)  \
	X(OBJECT_CHUNKS, "chunks found in the object store", false)            \
	X(OBJECTS_ABANDONED, "uploads of objects abandoned", false)            \
	X(OBJECTS_DELETED, "deletions of objects checked", false)              \
	X(OBJECTS_REFUSED, "uploads refused at the quota", false)              \
	X(OBJECTS_DECAYED, "objects that decayed", false)                      \
	X(CHUNKS_EVICTED, "evictions of chunks checked", false)                \
	X(COPIES_DECAYED, "copies that decayed beside a sound one", false)     \
	X(RECORDS_DECAYED, "records of packs that decayed", false)             \
	X(COPIES_FOREIGN, "copies with another content and right sums", false) \
	X(COUNTS_SHORT, "counts checked while a member lacks the copy", false) \
	X(COPIES_DELETED, "chunk files that vanished", false)                  \
	X(CHUNKS_SCATTERED, "chunks left without a whole copy", false)         \
	X(CHUNKS_LOST, "chunks destroyed on all nodes", false)                 \
	X(READS_OF_LOST, "reads that failed, and might", false)                \
	X(HASHES_WRONG_SMALL, "small writes with a wrong hash", false)         \
	X(HASHES_WRONG_LARGE, "large writes with a wrong hash", false)         \
	X(HASHES_CORRECTED, "wrong hashes corrected", false)                   \
	X(LEARNERS_FILLED, "promotions of storageds checked", false)           \
	X(LAST_COPIES, "last copies on a node that is to leave", false)        \
	X(REMOVALS_REFUSED, "removals that a storaged refused", false)         \
	X(ALARMS_DUE, "moments with damage that status must show", false)      \
	X(LEFT_LIVING, "living storageds removed", false)                      \
	X(LEFT_DEAD, "dead storageds removed", false)                          \
	X(ROLES_CHANGED, "changes of a role", false)                           \
	X(ROLES_REFUSED, "changes refused because of roles", false)            \
	X(WITNESS_BYPASSED, "chunks that bypassed the witnesses", false)       \
	X(WITNESS_NEEDED, "chunks whose majority needed a witness", false)     \
	X(WITNESS_DROPS, "drops of a witness checked", false)                  \
	X(WITNESS_KEEPS, "copies that a witness had to keep", false)           \
	X(WITNESS_FULL, "writes refused for a full witness", false)            \
	X(WITNESS_LEADS, "moments in which a witness led", false)              \
	X(CHUNKS_EXCUSED, "chunks whose majority needed an excuse", false)     \
	X(EXCUSES_ENDED, "excuses that a leader asked to end", false)          \
	X(FAILED_IN_TURN, "data nodes that failed in turn", false)             \
	X(READS_WAITED, "reads that waited for the only copy", false)          \
	X(CHUNK_DISK_FAULTS, "faults of a disk for chunks", false)             \
	X(KEEPERS_JUDGED, "removals judged without the bucket", false)         \
	X(CHUNKS_KEPT, "stored chunks found on keep-all nodes", false)         \
	X(KEEPERS_NEEDED, "last copies on a keep-all node", false)             \
	X(KEEPERS_GONE, "object stores left without a keep-all node", false)   \
	X(CHUNKS_UPLOADED, "uploaded chunks found on a majority", true)        \
	X(CHUNKS_DELETED, "deletions of chunks checked", true)

#endif
