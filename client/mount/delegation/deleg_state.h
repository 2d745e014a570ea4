/* The directories and files that this mount holds
 * (storaged/core/session/delegations.h), and the changes that the cluster does
 * not know yet. deleg.h explains the whole; this is the state that its parts
 * share.
 *
 *	         second change in a directory
 *	NONE ------------------------------------> ACTIVE
 *	  ^                                          | wanted by others, idle,
 * in a |  all changes are in the cluster, or lost v change's way, lease over
 *	  +--------------------------------------- ENDING
 *
 * Programs are answered from the tree only while the hold is ACTIVE.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_STATE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_STATE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/mount/cache/cache.h"
#include "client/mount/core/errseq.h"
#include "client/mount/file/files.h"
#include "client/mount/core/deleg_tree.h"
#include "client/mount/delegation/deleg_lease.h"
#include "client/mount/delegation/dir_attr_leases.h"
#include "client/mount/core/outbox.h"

#define HOLD_NUMBERS 4096u /* inode numbers asked for at a time */

enum deleg_state_state { HOLD_NONE = 0, HOLD_ACTIVE, HOLD_ENDING };

struct deleg_state {
	struct raftfs *fs;
	struct cache *cache;
	struct files *files;
	struct inodes *inodes;
	int64_t commit_ns; /* 0: commits are synchronous */
	/* Changes that programs had the answer to are lost. May be NULL. */
	void (*lost)(void *ctx);
	void *lost_ctx;

	pthread_rwlock_t outside; /* changes of names outside; taking: writer */
	pthread_mutex_t lock;	  /* the rest */
	pthread_cond_t changed;
	enum deleg_state_state state;
	uint64_t number;   /* of the hold */
	uint64_t returned; /* no hold up to this number may begin here */
	struct deleg_lease lease;
	/* Before the first attempt with the batch that has no answer yet. */
	struct deleg_lease_start asked; /* raw_ns 0: there is none */
	struct deleg_tree *tree;
	struct outbox outbox;
	struct dir_attr_leases lent;
	uint64_t done;	    /* parts that the cluster has had */
	uint64_t change;    /* the last one made here */
	uint64_t committed; /* the last one that is in the cluster */
	uint64_t wanted;    /* to be sent now, up to this one */
	uint64_t next_ino;
	uint64_t end_ino;
	int64_t ts_ns; /* of the last change */
	int64_t taken_raw_ns;
	int64_t used_raw_ns;
	struct errseq failures;
	/* Not reported yet. Meanwhile there is no hold, and no change (H9). */
	uint64_t lost_changes;
	uint64_t disowned_count; /* calls of deleg_disown() */

	int64_t pause_ns; /* after a recall; doubles */
	int64_t not_before_ns;

	_Atomic bool stray; /* the cluster may know a hold that we do not */
	bool started;
	bool stopping;
	pthread_t sender;
	pthread_t listener;
};

void deleg_state_init(struct deleg_state *hold, struct cache *cache,
		      struct files *files, int64_t commit_ns);

/* The rest is under the lock. */

/* Until something changes. False: the time is over. */
bool deleg_state_wait(struct deleg_state *hold, int64_t deadline_raw_ns);

/* May a program be answered from the tree now? Every use of the tree for a
 * program asks this first. A hold whose lease is over begins to end here. */
bool deleg_state_is_active(struct deleg_state *hold);

/* The last change that the cluster needs to answer about this inode. */
uint64_t deleg_state_change_of(struct deleg_state *hold, uint64_t ino);

/* Are all changes up to this one in the cluster, or lost? */
bool deleg_state_is_settled(const struct deleg_state *hold, uint64_t change);

/* Have them sent, and wait for that. TIMEDOUT. */
RFS_MUST_USE enum rfs_err hold_settle(struct deleg_state *hold, uint64_t change,
				      int64_t deadline_raw_ns);

void deleg_state_begin(struct deleg_state *hold, uint64_t number,
		       struct deleg_tree *tree,
		       const struct deleg_lease *lease);
void deleg_state_begin_end(struct deleg_state *hold);
/* The same, and there is none for so long. */
void deleg_state_pause(struct deleg_state *hold, int64_t pause_ns);
/* Everything is in the cluster, and the hold has ended. */
void deleg_state_end(struct deleg_state *hold);
/* It is lost, with everything that was not sent. */
void deleg_state_lose(struct deleg_state *hold, enum rfs_err err);
/* A program hears of the lost changes: returns their number. */
uint64_t deleg_state_take_lost(struct deleg_state *hold);

#endif
