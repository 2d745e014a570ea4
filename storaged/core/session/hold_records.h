/* Stores "holds": a session's rights to a set of inodes. A hold is either a
 * delegation, which is exclusive (delegations.h), or a lease, which is shared
 * (leases.h). Each hold has one main record, and one "row" for each range of
 * inode numbers in it. A session that waits to change leased inodes (a "waiting
 * writer") is stored in the same form. */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_RECORDS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_RECORDS_H

#include "storaged/core/apply.h"

#define HOLD_ENDED 0u /* Stored in hold.session once the hold has ended. */

struct hold {
	uint64_t number; /* log index of the entry that made the hold */
	uint64_t session;
	bool shared; /* it is a lease: other sessions may read */
	/* True if this lease gives way to writers. A command that must wait for
	 * the lease is then recorded as a "waiting writer", and has priority
	 * over new leases (leases.h). */
	bool yields;
	/* True for a delegation of single files, not of directories. It is
	 * exclusive, but the cluster takes it back by the same procedure as a
	 * lease. */
	bool of_files;
	/* True if the record is neither a delegation nor a lease. It then lists
	 * the leased inodes that the session waits to change. */
	bool waits;
	bool recalled;
	/* Only readers wait for the recall, so the holder may give them a turn
	 * instead of returning the delegation. Implies `recalled`. */
	bool only_readers;
	/* It is the readers' turn: the holder has no unsent change, and makes
	 * none. So other sessions may read (H27). */
	bool is_shown;
	/* True for a delegation that is guaranteed to last at least
	 * delegations_lease_ns(). */
	bool leased;
	/* True if the holder may still send its changes after the cluster has
	 * broken the delegation. The delegation then "lapses" instead of ending
	 * (lapsed.h). Implies `leased`. */
	bool lapses;
	/* Set by the trait HOLD_WHOLE; implies `lapses`. When the cluster has
	 * taken the delegation away by force, the holder may still send its
	 * remaining changes. If another session changes any of the delegation's
	 * inodes first, all those changes are refused. */
	bool is_whole;
	/* Set by the trait HOLD_GUARDING; implies is_whole. When the cluster
	 * has taken the delegation away by force, the holder may still send its
	 * remaining changes. Other sessions must wait for those before they
	 * change the delegation's inodes. */
	bool guards;
	bool failed;
	/* The cluster time at which the delegation began. It is recorded only
	 * with is_whole, and only since COMMAND_VERSION_TIMES; otherwise it is
	 * 0. */
	int64_t began_file_ns;
	/* The inode that another session needs, for which the holder was asked
	 * to return the hold; 0 if the whole hold is wanted. */
	uint64_t wanted;
	union {
		/* Log time of the recall, or of the holder's last batch of
		 * changes. If `waits` is set: log time of the session's last
		 * attempt. */
		int64_t heard_ts_ns;
		/* The log index at which the holder was asked to return the
		 * hold. Valid only if `shared` or of_files is set. */
		uint64_t recall_index;
	};
	union {
		/* number of commands applied under the hold */
		uint64_t done;
		/* If `shared` or of_files: the number of stored ranges of inode
		 * numbers. */
		uint64_t row_count;
	};
};

/* A session that waits to change leased inodes counts as having given up if it
 * does not try again for this long, by log time. */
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

/* Replaces *hold with the next delegation or lease by number; start with number
 * 0. Returns false at the end. */
bool hold_records_next(struct kv *kv, struct hold *hold);
bool hold_records_find(struct kv *kv, uint64_t number, struct hold *hold);

/* Sets *run to the hold's first range of inode numbers that ends at or after
 * ino. Returns false if there is none. */
bool hold_records_run(struct kv *kv, uint64_t hold, uint64_t ino,
		      struct hold_run *run);
bool hold_records_overlap(struct kv *kv, uint64_t hold,
			  const struct hold_run *wanted);

/* A delegation also records the ancestors of its directories (hold_paths.h). An
 * ancestor is stored among the delegation's inode numbers, as its own number
 * plus HOLD_PATH_BASE. Real inode numbers are smaller. */
#define HOLD_PATH_BASE (UINT64_C(1) << 61)

/* Returns true if the hold `other` includes an inode of `hold`, or a directory
 * above `hold`. */
bool hold_records_meet(struct kv *kv, uint64_t hold, uint64_t other);

/* Checks whether the command renames an ancestor of the delegated directories.
 * Returns that ancestor's inode number, or 0 if the command moves no ancestor.
 */
uint64_t hold_records_moved_above(struct kv *kv, uint64_t hold,
				  const struct command *command);

/* Add a range of inode numbers to a delegation or lease, or remove it. Both
 * return the change in the number of stored ranges, which may be negative. */
int64_t hold_records_add(struct apply *a, uint64_t hold, struct hold_run run);
int64_t hold_records_remove(struct apply *a, uint64_t hold,
			    struct hold_run run);

/* hold_records_end() only marks a delegation or lease as ended.
 * hold_records_reap() removes its records later, a few with each log entry. It
 * also removes the records of waiting writers that have given up. */
void hold_records_end(struct apply *a, uint64_t hold);
void hold_records_reap(struct apply *a);

#endif
