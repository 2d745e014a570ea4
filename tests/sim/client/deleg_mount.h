/* A simulated mount with -o commit. Such a mount gets a "delegation", the
 * exclusive right to some directories. It changes its own copy of them, and
 * sends the changes later in batches. A batch is "late" if the cluster has
 * already ended its delegation by force.
 *
 * This code drives client/mount/core/deleg_core.h and recall.h as
 * client/mount/delegation does, on a simulated libraftfs. Where the real mount
 * blocks a thread, these functions take a callback.
 *
 * When a change is lost, the mount stops: it sends no more batches, and every
 * call and every reply is EIO (F50). One append at a time may wait in the
 * cache of an open file, as in client/mount/file. The invariants:
 *
 *  stale-holder    The mount answers from its copy only while no node has
 *                  applied the delegation's end (H8).
 *  one-holder      No other mount would answer for the same inode at that
 *                  moment (H1).
 *  same-result     The cluster refuses no delegated change. The mount's copy
 *                  misses no change that the cluster makes (H2).
 *  early-loss      No delegation is lost during its lease (H8).
 *  deposit         A batch names only chunks for which the mount has a node's
 *                  receipt (H17).
 *  live-loss       A delegation that "guards" makes other sessions' changes
 *                  wait for its late batches. The mount stops only if the lost
 *                  delegation did not guard, or its session has ended (H20).
 *  late-times      After any outage, the changes in a remote client's late
 *                  batch may have any time since the delegation began. A much
 *                  older time is not allowed (X8).
 *  needless-stop   If the cluster refuses cached data, only that file fails,
 *                  and not the whole mount (F50).
 *  saved-outbox    After a restart, the saved copies of the unsent changes
 *                  give the same changes again (H14).
 *  shown-unsent    While the cluster lets other sessions read a delegation's
 *                  inodes, the holder has no unsent change (H27).
 *  loose-file      A file that the mount has adopted after its create is in its
 *                  delegation, and the cluster has all earlier changes (H28).
 *  hold-left       If the cluster wants a delegation back, the mount listens
 *                  for that request, or is returning the delegation.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_MOUNT_H

#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/core/deleg_core_ops.h"
#include "common/table.h"
#include "tests/sim/client/deleg_history.h"
#include "tests/sim/client/library.h"
#include "tests/sim/client/listener.h"

#define DELEG_OP_DATA_MAX 128u

struct deleg_mount;

/* One system call. The caller sets the first group of fields and zeroes the
 * rest. */
struct deleg_op {
	struct deleg_mount *mount;
	/* A read uses only command.ino and command.name. `dir` is the directory
	 * in which `ino` was looked up. */
	struct command command;
	uint64_t dir;
	struct deleg_change *record; /* the history's record of a change */
	void (*done)(struct deleg_op *op);

	enum rfs_err err;
	/* The mount answered locally, from its copy of the delegated
	 * directories. */
	bool was_held;
	struct deleg_part part;
	struct raftfs_attr attr;
	uint8_t data[DELEG_OP_DATA_MAX];
	size_t data_bytes;

	struct deleg_op *prev, *next, *prev_writer, *next_writer;
	void (*resume)(void *op);
	/* The write goes directly to the cluster, and not through the
	 * delegation's queue. */
	bool bypasses;
	uint64_t timer;
	int64_t deadline_ns;
	struct deleg_core_change change;
	struct deleg_core_lookup lookup;
	struct deleg_core_read read;
	struct deleg_core_acquire acquire;
	/* The operation may have to wait for an earlier change that the mount
	 * has queued under its delegation. This is that change's position in
	 * the queue. `call` is sent only after that change is committed or has
	 * failed. */
	uint64_t barrier;
	/* The library call that is sent once the queued change at position
	 * `barrier` has ended. NULL if the operation is an fsync. */
	struct call *call;
	void (*answered)(void *op, struct call *call);
	DistributedFs__FileAttr wanted;
};

struct deleg_group {
	struct deleg_history *history;
	/* the inode numbers of the DELEG_DIRS test directories */
	const uint64_t *dirs;
	/* mounts may keep an append in the write cache of an open file */
	bool caches;
	/* Mounts make some filler changes, only so that their batches become
	 * full. The history does not record those changes. */
	/* number of present delegations that have filler changes */
	uint32_t filled_count;
	/* The time, by deleg_history_now(), at which a delegation with filler
	 * changes last ended. Filler changes only serve to make batches full.
	 */
	uint64_t filled_until;
	struct deleg_mount *mounts; /* all living mounts */
	/* True if the simulator freezes, suspends or disconnects mounts at
	 * critical points. */
	bool stalls;
};

struct deleg_guard {
	uint64_t hold;
	uint64_t session; /* the session that got the delegation */
};

struct deleg_mount {
	struct deleg_mount *prev, *next;
	struct deleg_group *group;
	/* the simulator's true time until which this mount is stalled */
	int64_t stalled_until_ns;
	struct library *library;
	struct deleg_core core;
	/* Saved copies of the delegated changes that wait to be sent, oldest
	 * first. They survive a crash of the mount. */
	struct deleg_copy *copies;
	/* The id of the mount's latest delegation that can "lapse", according
	 * to a node's state. To lapse means that the cluster ends the
	 * delegation by force, but still accepts the mount's unsent changes
	 * afterwards. */
	uint64_t lapsing_hold;
	/* The mount's latest delegation that "guards", according to a node's
	 * state. If the cluster breaks such a delegation, other sessions'
	 * changes wait for this mount's unsent changes. */
	struct deleg_guard guarding;
	/* True if the mount asks for delegations that guard (see `guarding`).
	 * False imitates a mount that owns its directory alone (option -o
	 * exclusive). */
	bool asks_for_guards;
	/* newest_hold is the id of the mount's latest delegation. Only
	 * delegations whose start time is in the cluster's state count.
	 * began_file_ns is that start time, in cluster time. */
	uint64_t newest_hold;
	int64_t began_file_ns;
	/* For each test directory: the latest delegation that a new file there
	 * may have joined without the directory. */
	uint64_t loose_holds[DELEG_DIRS];
	struct listener listener;
	struct table heats;
	struct deleg_op *waiters; /* operations that wait for DELEG_CORE_WAKE */
	struct deleg_op *writers; /* operations that have a file open */
	/* Raw time at which the last write ended that went directly to the
	 * cluster, bypassing the delegation. */
	int64_t bypassed_raw_ns;
	int64_t slept_ns;
	struct {
		/* The one append that waits in the write cache; there is none
		 * if op.record is NULL. */
		struct deleg_op op;
		int64_t since_raw_ns;
		bool is_sent;
	} cached;
	/* The id of the latest delegation whose cached file data is not checked
	 * against rule H13.
	 *
	 * That rule says that unsent changes never take effect after another
	 * client's change in the same directory. The check is skipped in three
	 * cases: the delegation ended within its lease, a batch arrived after
	 * the cluster had ended the delegation by force, or the mount crashed.
	 */
	uint64_t released_hold;
	/* The value of deleg_history_now() when the mount last answered a call
	 * locally, from its copy of the delegated directories. */
	uint64_t answered;
	bool has_filled;
	bool is_stopped;
	uint64_t suspend_count;
	uint64_t flush_timer, deposit_timer;
	bool is_flushing;
};

/* Creates a simulated mount. commit_ns is the value of its option -o commit,
 * the time for which it may keep changes before it sends them. With 0, the
 * mount takes no delegation. */
struct deleg_mount *deleg_mount_new(struct deleg_group *group,
				    struct library *library, int64_t commit_ns);
void deleg_mount_kill(struct deleg_mount *mount);

/* Begin to read the state of a node that has applied every committed entry.
 * Returns false if there is no such node. */
bool deleg_begin_read(struct world *world, uint32_t *node, struct kv *kv);

/* Returns true if a mount has removed this name locally, under a valid
 * delegation, and the cluster's state `kv` still has the name. `kv` is from
 * deleg_begin_read(). */
bool deleg_mount_withholds(const struct deleg_group *group, struct kv *kv,
			   uint64_t dir, const char *name);

/* Checks the invariant `hold-left`: if the cluster wants a delegation of this
 * mount back, the mount is listening for that request or is returning the
 * delegation. `kv` is from deleg_begin_read(). */
void deleg_mount_check_recalls(const struct deleg_mount *mount, struct kv *kv);

/* Call it when `mount` has acknowledged `change` to a program. Other mounts may
 * still have unsent changes for the same directories. This records in the
 * history that `change` has overtaken those. */
void deleg_mount_overtake(const struct deleg_mount *mount,
			  const struct deleg_change *change);

/* Call it after a deleg_history_saw_*() function. Records the changes that the
 * read has missed although their guard should have made it wait. */
void deleg_mount_check_read(const struct deleg_mount *mount,
			    const struct deleg_read *read);

/* Returns true if the mount has a cached append to the object. The simulated
 * cache answers no reads, so programs leave such a file alone. */
bool deleg_mount_caches(const struct deleg_mount *mount,
			const struct deleg_object *object);

/* The next five functions simulate system calls. Each calls op->done() at the
 * end, perhaps before it returns. */
void deleg_mount_change(struct deleg_op *op);
/* simulates open, write and close */
void deleg_mount_append(struct deleg_op *op);
void deleg_mount_lookup(struct deleg_op *op);
void deleg_mount_read(struct deleg_op *op);
void deleg_mount_fsync(struct deleg_op *op);

/* Simulates an unmount. No other operation may be under way. op->err is IO if
 * the mount has lost changes. The mount's simulated process ends after
 * op->done(). */
void deleg_mount_unmount(struct deleg_op *op);

#endif
