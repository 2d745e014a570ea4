/* The context of one command: the entry being applied, the state it is applied
 * to, and the place for its result and effects.
 *
 * The rule that keeps a refused command harmless: each command first reads and
 * decides, and only when nothing can refuse it any more does it write.  An
 * engine that fails half-way is remembered by the kv and ends in an abort.
 */
#ifndef RAFTFS_STORAGED_CORE_APPLY_H
#define RAFTFS_STORAGED_CORE_APPLY_H

#include "storaged/core/record/meta.h"
#include "storaged/core/machine.h"

/* Chunk ids freed by one entry; memory is kept from entry to entry. */
struct freed {
	uint64_t *chunks;
	size_t count;
	size_t capacity;
};

/* The amounts by which a command overdraws quotas: overdraft.h. It asks at
 * most twice, each time for files and bytes in two quotas. */
#define APPLY_DRAWS_MAX 8u
struct apply_overdraft {
	bool is_allowed;
	bool is_metered;
	struct bytes label; /* of the command's session */
	struct apply_draw {
		uint64_t account;
		uint64_t amount;
		bool is_first; /* the quota was within its limit */
	} draws[APPLY_DRAWS_MAX];
	size_t draw_count;
};

struct apply {
	struct kv *kv;
	struct meta meta; /* loaded before, saved after the command */
	const struct command *command;
	uint64_t index;
	int64_t ts_ns;		    /* the stamp: for ages and timeouts */
	int64_t file_ns;	    /* for the times of inodes */
	int64_t unslewed_before_ns; /* as of the last entry: entrytime.h */
	struct machine_result *result;
	struct machine_effects *effects;
	struct freed *freed;
	struct journal *journal; /* or NULL */
	uint64_t awaited_ino;	 /* MACHINE_WAIT_REMAP: the file */
	uint32_t discard_count;	 /* see apply_may_discard() */
	/* MACHINE_WAIT_ROOM: the quotas whose holds must end; 0: none. */
	uint64_t awaited_quota;
	uint64_t awaited_uid;
	struct apply_overdraft overdraft;

	/* Of a part of a BATCH (batch.h); otherwise 0. */
	uint32_t part;	  /* its number, from 0 */
	uint64_t hold;	  /* that it was made under */
	uint64_t new_ino; /* of the inode that it makes */
	bool is_prepaid;  /* reservations have room for it: reservations.h */
	/* For batch.c: where the part begins, memory for its command, and who
	 * carries a command out. */
	size_t part_at;
	struct command *part_command;
	enum rfs_err (*run)(struct apply *a);

	struct clone_progress *clone; /* clone.h */
	bool is_clone;		      /* the command is an item of a CLONE */
};

/* Load an inode that another record promises: its absence is CORRUPT. */
RFS_MUST_USE enum rfs_err apply_load(struct apply *a, uint64_t ino,
				     struct inode *inode);

/* Stamp ctime and version, save, and tell caches. */
void apply_save(struct apply *a, struct inode *inode);

/* Save a change that leaves ctime and version alone, and book it for quotas. */
void apply_store(struct apply *a, const struct inode *inode);

/* Refuse the command for now (bounds.h). Returns HELD. */
RFS_MUST_USE enum rfs_err apply_wait(struct apply *a, enum machine_wait wait);

/* May this entry remove one more extent or attribute of content that ends? Each
 * call that says yes counts. Only for the bounded rules. */
#define APPLY_DISCARD_MAX 512u
bool apply_may_discard(struct apply *a);

/* Tell caches that this inode changed; twice is once. */
void apply_changed(struct apply *a, uint64_t ino);

/* Tell caches that this name came, went or means another inode now. */
void apply_renamed(struct apply *a, uint64_t dir, struct bytes name);

/* Answer with the attributes of the subject. */
void apply_answer(struct apply *a, const struct inode *inode);

/* Tell compaction of a change of extents: struct machine_reshape. */
void apply_reshaped(struct apply *a, struct machine_range range,
		    uint64_t lost_bytes);

/* This chunk is named by nothing any more. */
void apply_freed(struct apply *a, uint64_t chunk);

#endif
