/* The log in memory: recent entries, their payloads, and when they arrived.
 *
 * Entries lie in one array, in order, so that any run of them can be handed out
 * as a plain pointer. Payloads lie in a list of blocks, and never move. Memory
 * is touched only as the log first reaches it, and is kept for later entries:
 * returning it would stall the caller.
 *
 * "base" is the entry just before the first one held: the last entry that a
 * snapshot or a compaction removed. Index 0 and term 0 mean "none".
 */
#ifndef RAFTFS_RAFTD_CORE_LOG_H
#define RAFTFS_RAFTD_CORE_LOG_H

#include "raftd/core/raft.h"

/* Room beyond the configured capacity, for entries that must never be refused.
 * These are the first entry of a term, and one more batch on a follower whose
 * log is fuller than its leader's. */
#define LOG_RESERVE_ENTRIES 1024
#define LOG_RESERVE_BYTES   (1024 * 1024)

struct log {
	struct raft_entry *entries;
	/* For each slot, the raw time at which the entry was received or
	 * created. */
	int64_t *received_raw_ns;
	/* For each slot, the payload bytes of all earlier entries. */
	uint64_t *position;
	uint64_t slot_count;	  /* twice the capacity, so moves are rare */
	uint64_t first_slot;
	uint64_t count;
	/* The entries are moved back to the array's start a few at a time. This
	 * is the number that are copied so far. */
	uint64_t slid;
	uint64_t capacity;
	uint64_t capacity_bytes;
	/* A client's command is refused beyond this many entries, or beyond
	 * bytes_max. The owner may lower both limits. */
	uint64_t entries_max;
	uint64_t bytes_max;

	/* blocks in use, newest first; none is empty */
	struct log_block *blocks;
	struct log_block *spare;
	/* One allocation for all blocks, followed by their data. */
	struct log_block *arena;
	uint64_t block_bytes;
	/* The payload bytes of all entries before the first one in memory.
	 * `tail` counts likewise up to the next entry to append. */
	uint64_t head;
	uint64_t tail;

	struct raft_snapshot_meta base;
	int64_t base_received_raw_ns;
	/* No entry counts as received before this raw time, at which the clock
	 * was last disrupted. */
	int64_t received_floor_raw_ns;
};

/* Allocates an empty log. Returns RFS_ERR_NOMEM if memory is short; nothing
 * stays allocated then. */
RFS_MUST_USE enum rfs_err log_setup(struct log *log, uint64_t entries_max,
				   uint64_t bytes_max);
void log_fini(struct log *log);

uint64_t log_first_index(const struct log *log); /* base + 1 */
uint64_t log_last_index(const struct log *log);
uint64_t log_last_term(const struct log *log);
struct raft_stamp log_last_stamp(const struct log *log);

/* Returns NULL if the entry is not in memory. The pointer is valid until the
 * log next changes. */
const struct raft_entry *log_at(const struct log *log, uint64_t index);

/* Returns the term of an entry in memory, or of log->base, the entry just
 * before those. Returns 0 for any other index, and for index 0. */
uint64_t log_term_at(const struct log *log, uint64_t index);

/* Returns the raw time at which this node received or created the entry.
 * `index` must be the base or an entry in memory. The time never decreases
 * along the log. */
int64_t log_received_raw_ns(const struct log *log, uint64_t index);
struct raft_stamp log_stamp_at(const struct log *log, uint64_t index);

/* Returns the payload bytes of the entries in [from, to). Both indexes lie
 * between the first entry in memory and the last one plus 1. */
uint64_t log_bytes_between(const struct log *log, uint64_t from, uint64_t to);

/* Returns true if a command of this size fits within entries_max and bytes_max.
 */
bool log_has_room(const struct log *log, uint32_t bytes);

/* Appends a copy of the entry, whose index must be last + 1. Returns
 * RFS_ERR_FULL, and changes nothing, if it does not fit. */
RFS_MUST_USE enum rfs_err log_append(struct log *log,
				     const struct raft_entry *entry,
				     int64_t raw_ns);

/* Drops the entries from index `from` on. `from` must be above log->base.index.
 */
void log_truncate(struct log *log, uint64_t from);

/* Drops entries <= index, and records the entry at `index` in log->base.
 * `index` must not be above the last entry. Does nothing if the entry is
 * already dropped. */
void log_compact(struct log *log, uint64_t index);

/* Forget everything: the log now begins after this snapshot. */
void log_reset(struct log *log, const struct raft_snapshot_meta *base,
	       int64_t raw_ns);

/* Returns the last index at which two logs may still agree: the highest index
 * <= limit whose term is <= term. Returns the base's index if no entry in
 * memory qualifies. */
uint64_t log_agreement(const struct log *log, uint64_t limit, uint64_t term);

#endif
