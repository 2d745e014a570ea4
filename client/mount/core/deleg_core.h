/* The mount's side of a directory delegation: its states, its lease, and the
 * changes that the cluster does not have yet. The rules are H1 to H24 of
 * MOUNT.md; storaged/core/session/delegations.h is the cluster's side.
 *
 *	             a burst of changes
 *	NONE --------------------------------> ACTIVE
 *	  ^                                      | recalled, old,
 *	  |                                      | lease over, or in
 *	  |  all changes committed, or lost      v the way of a change
 *	  +----------------------------------- ENDING
 *
 * Programs are answered from the tree only while the delegation is ACTIVE.
 * It stays ENDING while the cluster is away, and also after the cluster has
 * broken it: the changes then go in late batches (H12). If the cluster refuses
 * a change, the core is lost for good, and the mount stops (F50).
 *
 * Pure; one thread at a time. client/mount/delegation and the simulator drive
 * it. After each step the driver carries out deleg_core_take_effects(), before
 * it answers a program or sends a request. The other steps are in
 * deleg_core_ops.h (programs), deleg_core_acquire.h, deleg_core_flush.h and
 * deleg_core_store.h (the cluster).
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_H

#include <stdbool.h>
#include <stdint.h>

#include "client/mount/core/deleg_bursts.h"
#include "client/mount/core/deleg_tree.h"
#include "client/mount/core/deleg_walk.h"
#include "client/mount/core/outbox.h"
#include "client/mount/core/recall.h"
#include "proto/files.pb-c.h"

/* Read the clock first and the count afterwards, so that no suspend is missed.
 * For a program, read them after its request has come. */
struct deleg_core_now {
	int64_t raw_ns;
	uint64_t suspend_count; /* the raw clock stands still in a suspend */
};

/* The cluster keeps the delegation at least this long (H8). */
struct deleg_core_lease {
	/* Before the last request that succeeded. */
	struct deleg_core_now start;
	int64_t whole_ns;
};

enum deleg_core_state {
	DELEG_CORE_NONE = 0,
	DELEG_CORE_ACTIVE,
	DELEG_CORE_ENDING
};

enum deleg_core_effect {
	DELEG_CORE_WAKE = 1 << 0,   /* programs that wait must try again */
	DELEG_CORE_FLUSH = 1 << 1,  /* call deleg_core_flush_next() soon */
	DELEG_CORE_LISTEN = 1 << 2, /* deleg_core_listens() has become true */
	DELEG_CORE_STORE = 1 << 3,  /* call deleg_core_store_next() soon */
	DELEG_CORE_SAVE = 1 << 4,   /* deleg_core_progress() has changed */
	DELEG_CORE_LEASE_OVER = 1 << 5, /* the rest is for the log */
	DELEG_CORE_LOST = 1 << 6,    /* stop the mount, because of loss_err */
	DELEG_CORE_NO_ROOM = 1 << 7, /* accepted data waits for free space */
};

/* A delegation that the cluster may keep, and that is not in use here. */
struct deleg_core_return {
	uint64_t number; /* 0: none */
	uint64_t done;
};

struct deleg_core {
	int64_t commit_ns;
	bool is_remote; /* its node applies storaged/request/remote_holds.h */
	/* Gets each inode that a delegated change changes. May be NULL. */
	void (*changed)(void *ctx, uint64_t ino);
	void *changed_ctx;
	/* Keeps a copy of each delegated change (H14). ino is its subject.
	 * False: there is no room. May be NULL. */
	bool (*save)(void *ctx, const struct outcopy *copy, void *request,
		     uint64_t ino);
	void *save_ctx;
	/* Do open files have data from before this time? May be NULL. */
	bool (*has_cached)(void *ctx, int64_t raw_ns);
	void *has_cached_ctx;
	/* Until when writes to the file may have been under way outside;
	 * INT64_MAX: they still may be (H4). May be NULL. */
	int64_t (*bypassed_raw_ns)(void *ctx, uint64_t ino);
	void *bypassed_ctx;
	unsigned int effects;

	enum deleg_core_state state;
	uint64_t number; /* of the delegation */
	struct deleg_core_lease lease;
	struct deleg_tree *tree;
	uint64_t next_ino;
	uint64_t end_ino;
	int64_t ts_ns; /* of the last change */
	int64_t taken_raw_ns;
	int64_t used_raw_ns;
	uint64_t dir_count; /* directories that it has acquired or made */
	bool holds_trees;   /* these two: as in FileReply */
	bool long_batches;
	bool is_ahead; /* the cluster may keep directories that the tree lacks
			*/
	bool is_recalled;
	bool is_missed; /* a program has made a change while it was ENDING */
	bool stopping;

	/* Changes are numbered through all delegations. */
	struct outbox outbox;
	uint64_t change;    /* the last one made here */
	uint64_t committed; /* the last one that is in the cluster */
	uint64_t wanted;    /* to be sent now, up to this one */
	uint64_t done;	    /* parts committed under this delegation */

	struct deleg_core_flight {
		enum {
			DELEG_CORE_SENT_NOTHING = 0,
			DELEG_CORE_SENT_BATCH,
			DELEG_CORE_SENT_RETURN,
		} kind;
		struct outslice slice;
		int64_t since_raw_ns;
		bool ends;
		bool is_late;
		uint64_t number;
	} flight;
	bool is_repeating;		 /* the last batch had no answer */
	struct deleg_core_now first_try; /* of that batch */
	int64_t retry_raw_ns;
	uint64_t sent;	    /* the cluster may have so many parts */
	size_t slice_bytes; /* the limit for a request on this link */
	size_t batch_bytes; /* the room of a batch, with long_batches */
	bool is_log_full;   /* the last batch got NOSPC */
	bool is_late;	    /* the cluster has broken the delegation */
	bool may_end;	    /* cached data needs no late batch (H13) */

	/* For deleg_core_store.h. It outlasts delegations. */
	struct deleg_core_stream {
		uint64_t unsynced_bytes; /* written since the last fsync */
		uint64_t synced_bytes;	 /* by the last fsync that had any */
		size_t inline_bytes_max; /* less data stays in its batch */
		bool is_preferred;	 /* FileReply.prefers_stores */
		size_t window_bytes; /* of a store; 0: the node takes none */
		int64_t room_until_raw_ns;
		uint64_t room_bytes, link_bytes; /* limits of the backlog */
		uint64_t full_number; /* the last delegation without room */
		enum rfs_err err;     /* of the latest store that has ended */
		uint32_t sent_count;
		int64_t retry_raw_ns;
		struct deleg_core_group {
			uint64_t number, bytes;
			uint32_t count;
			int64_t since_raw_ns;
		} group;
	} stream;

	/* Acquiring excludes changes, as a writer-preferring rwlock does. */
	unsigned int outside_count;  /* changes that the cluster is making */
	unsigned int acquirer_count; /* waiting or at work */
	bool is_acquiring;
	int64_t not_before_raw_ns;
	struct recall_pause pause;
	int64_t handed_raw_ns; /* when a recall that disturbed no work was over
				*/
	struct deleg_walk walk;
	struct burst_runs threads, dirs;
	int64_t commit_cost_ns; /* of one change outside; 0: not known */

	struct deleg_core_return to_return;
	uint64_t given_up; /* the last one that has ended by a refusal */
	uint64_t returned; /* no delegation up to this number may begin here */
	bool has_stray;	   /* the cluster may keep an unknown delegation */

	enum rfs_err loss_err; /* not OK: changes are lost */
	uint64_t lost_changes;
};

/* A change waits for at most commit_ns, if the cluster answers. */
void deleg_core_init(struct deleg_core *core, int64_t commit_ns);

/* Returns bits of enum deleg_core_effect, and clears them. */
RFS_MUST_USE unsigned int deleg_core_take_effects(struct deleg_core *core);

/* --- states --- */

/* For the core's own files: take one arrow of the drawing above. There is a
 * tree in every state but NONE, except after deleg_core_resume(). */
void deleg_core_move(struct deleg_core *core, enum deleg_core_state state);

/* Is the lease of the present delegation still running? */
bool deleg_core_has_lease(const struct deleg_core *core,
			  struct deleg_core_now now);

/* May a program be answered from the tree now? Every use of the tree for a
 * program asks this first. A delegation whose lease is over begins to end here.
 */
bool deleg_core_is_active(struct deleg_core *core, struct deleg_core_now now);

/* A program that was told to wait tries again at DELEG_CORE_WAKE, or at this
 * time.
 */
int64_t deleg_core_wait_until_raw_ns(const struct deleg_core *core);

/* Stop using the tree, flush, and return the delegation. */
void deleg_core_begin_end(struct deleg_core *core);

/* The same, for good. From now on a batch without an answer is lost. */
void deleg_core_stop(struct deleg_core *core);

/* May writes to the file have been under way outside since then? */
bool deleg_core_is_bypassed(const struct deleg_core *core, uint64_t ino,
			    int64_t since_raw_ns);

/* The unsent changes are lost, or at least so many. */
void deleg_core_lose(struct deleg_core *core, enum rfs_err err,
		     uint64_t change_count);

/* Does somebody wait for the changes? If not, they are gathered for so long. */
bool deleg_core_is_urgent(const struct deleg_core *core);
int64_t deleg_core_gather_ns(const struct deleg_core *core);

/* Is nothing left to send, and nothing in flight? */
bool deleg_core_is_idle(const struct deleg_core *core);

/* For deleg_core_acquire.c and deleg_core_flush.c: have an unused delegation
 * returned, or else listen for its recall. Number 0: it is not known. */
void deleg_core_return_unused(struct deleg_core *core, uint64_t number);

/* --- a crash (H14) --- */

/* The next process needs this, and the copies of all parts from `done` on. In
 * state NONE it needs no copy. */
struct deleg_core_return deleg_core_progress(const struct deleg_core *core);

/* Continues a dead process's delegation, only to send its changes and return
 * it. The core takes *outbox, which outbox_restore() has filled. Together they
 * count as one change. */
void deleg_core_resume(struct deleg_core *core,
		       struct deleg_core_return progress,
		       const struct outbox *outbox);

/* --- the order of delegated changes and other requests (H3, H7) --- */

/* Are all changes up to this one in the cluster, or lost? */
bool deleg_core_is_settled(const struct deleg_core *core, uint64_t change);

/* Do changes wait for room, and does the tree tell which inodes they concern?
 * Some requests then pass them: deleg_core_full.h. */
bool deleg_core_waits_for_room(const struct deleg_core *core);

/* The last change that the cluster needs to answer about this inode. */
uint64_t deleg_core_change_of(struct deleg_core *core, uint64_t ino);

/* Does the cluster lack changes of this inode? */
bool deleg_core_is_behind(struct deleg_core *core, uint64_t ino);

/* Have all changes so far sent. Returns the last; wait until it is settled. */
uint64_t deleg_core_sync(struct deleg_core *core);

/* Every request that is not the core's own passes a barrier. Returns a change;
 * wait until it is settled, or the time is over. */
uint64_t deleg_core_barrier_begin(struct deleg_core *core,
				  const DistributedFs__FileRequest *request,
				  bool mutation);

/* The request must not be sent after an error. TIMEDOUT; HOLD_LOST: changes are
 * lost, and the cluster's state is older than programs know it. */
RFS_MUST_USE enum rfs_err deleg_core_barrier_end(const struct deleg_core *core,
						 uint64_t change);

/* After the barrier: lets the node answer a read of held inodes at once (H16).
 * known_index: the highest log index in any answer so far. */
void deleg_core_mark_read(const struct deleg_core *core,
			  struct deleg_core_now now, uint64_t known_index,
			  DistributedFs__FileRequest *request);

#endif
