/* The records of holds, which are exclusive (delegations.h) or shared
 * (leases.h): one record for each hold, and one row for each range of inode
 * numbers in it. A waiting writer (leases.h) has the same records. */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_RECORDS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_RECORDS_H

#include "storaged/core/apply.h"

#define HOLD_ENDED 0u /* in place of the session */

struct hold {
	uint64_t number; /* the log index that made it */
	uint64_t session;
	bool shared;   /* a lease: others may read */
	bool yields;   /* shared, and its recall records the writer */
	bool of_files; /* exclusive, but recalled and broken like a lease */
	bool waits;    /* no hold, but a waiting writer */
	bool recalled;
	bool leased;   /* exclusive, and it lasts delegations_lease_ns() */
	bool lapses;   /* leased, and a break does not end it: lapsed.h */
	bool is_whole; /* it lapses, and is from HOLD_WHOLE or later */
	bool guards;   /* it is whole, and from HOLD_GUARDING */
	bool failed;
	int64_t began_file_ns; /* if whole; 0: before COMMAND_VERSION_TIMES */
	uint64_t wanted;       /* the inode that it was recalled for; 0: all */
	union {
		int64_t heard_ts_ns;   /* of the holder, since the recall;
					* of a writer, its last try */
		uint64_t recall_index; /* if shared or of files */
	};
	union {
		uint64_t done;	    /* commands carried out under it */
		uint64_t row_count; /* if shared or of files */
	};
};

/* A writer that does not try again for so long, by log time, has given up. */
#define HOLD_WRITER_SILENCE_NS INT64_C(12000000000)

static inline bool hold_is_exclusive(const struct hold *hold)
{
	return !hold->shared && !hold->waits && hold->session != HOLD_ENDED;
}

/* Inode numbers that follow one another. */
struct hold_run {
	uint64_t first;
	uint64_t last;
};

void hold_records_save(struct apply *a, const struct hold *hold);

/* The hold after *hold, by number; start with number 0. */
bool hold_records_next(struct kv *kv, struct hold *hold);
bool hold_records_find(struct kv *kv, uint64_t number, struct hold *hold);

/* The first row of a hold that ends at ino or later. */
bool hold_records_run(struct kv *kv, uint64_t hold, uint64_t ino,
		      struct hold_run *run);
bool hold_records_overlap(struct kv *kv, uint64_t hold,
			  const struct hold_run *wanted);

/* Rows have the directories above a delegation with this added: hold_paths.h.
 * Inode numbers are smaller. */
#define HOLD_PATH_BASE (UINT64_C(1) << 61)

/* Has `other` an inode of `hold`, or a directory above it? */
bool hold_records_meet(struct kv *kv, uint64_t hold, uint64_t other);

/* The directory above the hold that the command would move; 0: none. */
uint64_t hold_records_moved_above(struct kv *kv, uint64_t hold,
				  const struct command *command);

/* Both return by how much the number of rows has grown. */
int64_t hold_records_add(struct apply *a, uint64_t hold, struct hold_run run);
int64_t hold_records_remove(struct apply *a, uint64_t hold,
			    struct hold_run run);

/* The rows of an ended hold stay until hold_records_reap() has removed them, a
 * few with each entry. It also ends writers that have given up. */
void hold_records_end(struct apply *a, uint64_t hold);
void hold_records_reap(struct apply *a);

#endif
