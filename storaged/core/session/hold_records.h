/* The records of holds, which are exclusive (delegations.h) or shared
 * (leases.h): one record for each hold, and one row for each range of inode
 * numbers in it. A waiting writer (leases.h) has the same records. */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_RECORDS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_RECORDS_H

#include "storaged/core/apply.h"

#define HOLD_ENDED 0u /* stored in place of the session */

struct hold {
	uint64_t number; /* log index of the entry that made the hold */
	uint64_t session;
	bool shared; /* it is a lease: other sessions may read */
	/* A lease whose recall records the waiting writer; see leases.h. */
	bool yields;
	/* A file delegation: exclusive, but recalled and broken like a
	 * lease. */
	bool of_files;
	bool waits; /* the record is a waiting writer, not a hold */
	bool recalled;
	/* An exclusive hold that lasts at least delegations_lease_ns(). */
	bool leased;
	/* A leased hold that lapses when it is broken, instead of ending
	 * (lapsed.h). */
	bool lapses;
	/* From HOLD_WHOLE: after a lapse, any change by another session
	 * refuses all late batches. Implies `lapses`. */
	bool is_whole;
	/* From HOLD_GUARDING: after a lapse, changes by other sessions wait.
	 * Implies is_whole. */
	bool guards;
	bool failed;
	/* The cluster time at which a hold with is_whole began; 0 if it was not
	 * recorded, as before COMMAND_VERSION_TIMES. */
	int64_t began_file_ns;
	/* The inode for which the hold was recalled; 0 means the whole hold. */
	uint64_t wanted;
	union {
		/* The stamp of the recall, or of the holder's last batch. For a
		 * waiting writer, the stamp of its last attempt. */
		int64_t heard_ts_ns;
		/* If `shared` or of_files: the log index of the recall. */
		uint64_t recall_index;
	};
	union {
		/* number of commands applied under the hold */
		uint64_t done;
		/* If `shared` or of_files: the number of rows. */
		uint64_t row_count;
	};
};

/* A waiting writer has given up if it does not try again for this long, by log
 * time. */
#define HOLD_WRITER_SILENCE_NS INT64_C(12000000000)

static inline bool hold_is_exclusive(const struct hold *hold)
{
	return !hold->shared && !hold->waits && hold->session != HOLD_ENDED;
}

/* A range of inode numbers, including both ends. */
struct hold_run {
	uint64_t first;
	uint64_t last;
};

void hold_records_save(struct apply *a, const struct hold *hold);

/* Replaces *hold with the next hold by number; start with number 0. Returns
 * false at the end. */
bool hold_records_next(struct kv *kv, struct hold *hold);
bool hold_records_find(struct kv *kv, uint64_t number, struct hold *hold);

/* Finds the hold's first row that ends at or after ino. */
bool hold_records_run(struct kv *kv, uint64_t hold, uint64_t ino,
		      struct hold_run *run);
bool hold_records_overlap(struct kv *kv, uint64_t hold,
			  const struct hold_run *wanted);

/* A directory above a delegation is stored in the rows as its inode number plus
 * HOLD_PATH_BASE (hold_paths.h). Inode numbers are smaller. */
#define HOLD_PATH_BASE (UINT64_C(1) << 61)

/* Returns true if the hold `other` includes an inode of `hold`, or a directory
 * above `hold`. */
bool hold_records_meet(struct kv *kv, uint64_t hold, uint64_t other);

/* Returns the directory above the hold that the command would move, or 0 if it
 * moves no such directory. */
uint64_t hold_records_moved_above(struct kv *kv, uint64_t hold,
				  const struct command *command);

/* Both return the change in the hold's number of rows, which may be
 * negative. */
int64_t hold_records_add(struct apply *a, uint64_t hold, struct hold_run run);
int64_t hold_records_remove(struct apply *a, uint64_t hold,
			    struct hold_run run);

/* The rows of an ended hold stay until hold_records_reap() has removed them, a
 * few with each entry. hold_records_reap() also removes waiting writers that
 * have given up. */
void hold_records_end(struct apply *a, uint64_t hold);
void hold_records_reap(struct apply *a);

#endif
