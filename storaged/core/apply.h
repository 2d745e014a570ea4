/* The context of one command: the entry being applied, the state it is applied
 * to, and the place for its result and effects.
 *
 * Each command first reads and decides. It writes only when nothing can refuse
 * it any more, so a refused command changes nothing. If the key-value engine
 * fails half-way, struct kv records the error and the transaction is aborted.
 */
#ifndef RAFTFS_STORAGED_CORE_APPLY_H
#define RAFTFS_STORAGED_CORE_APPLY_H

#include "storaged/core/record/meta.h"
#include "storaged/core/machine.h"

/* The chunk ids that one entry has freed. The array is reused for the next
 * entry. */
struct freed {
	uint64_t *chunks;
	size_t count;
	size_t capacity;
};

/* The size of the list in which a command records by how much it exceeds quota
 * limits (overdraft.h). A command checks its quotas at most twice. Each check
 * covers two limits (files, bytes) in two quotas (directory, user). That gives
 * at most 8 amounts. */
#define APPLY_DRAWS_MAX 8u
struct apply_overdraft {
	bool is_allowed;
	bool is_metered;
	struct bytes label; /* identifies the client of the command's session */
	struct apply_draw {
		uint64_t account;
		uint64_t amount;
		/* True if the quota was within its limit before this
		 * command. */
		bool is_first;
	} draws[APPLY_DRAWS_MAX];
	size_t draw_count;
};

struct apply {
	struct kv *kv;
	struct meta meta; /* loaded before, saved after the command */
	const struct command *command;
	uint64_t index;
	/* The log entry's timestamp, for ages and timeouts. Users do not see
	 * it. */
	int64_t ts_ns;
	/* The time that users see; it goes into the times of inodes. */
	int64_t file_ns;
	/* The part of a correction of the users' time that was still
	 * outstanding after the previous entry. Corrections of that time are
	 * made gradually (entrytime.h). */
	int64_t unslewed_before_ns;
	struct machine_result *result;
	struct machine_effects *effects;
	struct freed *freed;
	struct journal *journal; /* NULL if no journal is kept */
	/* If result->wait is MACHINE_WAIT_REMAP: the file that the command
	 * waits for, because an earlier change of its extents is unfinished. */
	uint64_t awaited_ino;
	/* The number of records of deleted files that this entry has removed.
	 * apply_may_discard() counts and limits them. */
	uint32_t discard_count;
	/* If the command waits for room in a quota (MACHINE_WAIT_ROOM), these
	 * name the full directory quota and the user with a full quota;
	 * otherwise they are 0. Clients may have reserved room in these quotas
	 * for their delegations. Those delegations must then end. */
	uint64_t awaited_quota;
	uint64_t awaited_uid;
	struct apply_overdraft overdraft;

	/* A BATCH is one log entry with several commands, its "parts"
	 * (batch.h). The next fields describe the part that is being applied.
	 * They are 0 outside a batch. */
	uint32_t part; /* the part's number, from 0 */
	/* id of the directory delegation under which the client made the change
	 */
	uint64_t hold;
	/* If this command of the batch creates an inode, that inode gets this
	 * number. */
	uint64_t new_ino;
	/* True if the client has reserved room in the quotas for this command
	 * in advance (reservations.h). */
	bool is_prepaid;
	/* For batch.c: the part's offset in the batch's data, memory for the
	 * part's decoded command, and the function that runs a command. */
	size_t part_at;
	struct command *part_command;
	enum rfs_err (*run)(struct apply *a);

	struct clone_progress *clone; /* state of a CLONE (clone.h) */
	/* true while one item of a CLONE is applied */
	bool is_clone;
};

/* Load an inode that another record refers to. Returns CORRUPT if the inode is
 * missing. */
RFS_MUST_USE enum rfs_err apply_load(struct apply *a, uint64_t ino,
				     struct inode *inode);

/* Set the inode's ctime and version to those of this entry, save the inode, and
 * report the change to caches. */
void apply_save(struct apply *a, struct inode *inode);

/* Returns the inode.series that the command gives a regular file. */
uint64_t apply_series(const struct apply *a);

/* Save the inode without a new ctime or version, and update the usage of its
 * quotas. */
void apply_store(struct apply *a, const struct inode *inode);

/* Refuse the command for now, for the reason `wait`; it will be proposed again
 * (bounds.h). Returns HELD. */
RFS_MUST_USE enum rfs_err apply_wait(struct apply *a, enum machine_wait wait);

/* Returns true if this entry may remove one more extent or extended attribute
 * of a deleted file, and counts that removal. The limit keeps the work of one
 * entry small. Call it only if a->meta.bounded is set (bounds.h). */
#define APPLY_DISCARD_MAX 512u
bool apply_may_discard(struct apply *a);

/* Tell caches that this inode changed. A repeated call has no effect. */
void apply_changed(struct apply *a, uint64_t ino);

/* Tell caches that this name was created or removed, or names another inode
 * now. */
void apply_renamed(struct apply *a, uint64_t dir, struct bytes name);

/* Put the inode's attributes into the command's result. */
void apply_answer(struct apply *a, const struct inode *inode);

/* Tells compaction that extents were cut or added in this range. At most
 * lost_bytes of chunk data became unused by that. */
void apply_reshaped(struct apply *a, struct machine_range range,
		    uint64_t lost_bytes);

/* Record that nothing refers to this chunk any more. */
void apply_freed(struct apply *a, uint64_t chunk);

#endif
