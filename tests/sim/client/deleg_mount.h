/* A simulated mount with -o commit. It drives client/mount/core/deleg_core.h
 * and recall.h as client/mount/delegation does, on a simulated libraftfs. Where
 * the mount blocks a thread, these functions take a callback.
 *
 * When its core has lost a change, the mount stops: it sends no more batches,
 * and every call and every reply is EIO (F50). One append at a time may wait in
 * the cache of an open file, as in client/mount/file.
 *
 * The mount checks each answer that comes from its copy of the delegated tree:
 *	stale-holder	no node has applied the delegation's end (H8)
 *	one-holder	no other mount would answer for that inode now (H1)
 * and each end of a delegation:
 *	same-result	the cluster refuses no delegated change, and the copy
 *			misses no change that the cluster makes (H2)
 *	early-loss	no delegation is lost during its lease (H8)
 * and each batch:
 *	deposit	it names only chunks that have a receipt (H17)
 * and each stop:
 *	live-loss	the lost delegation did not guard, or its session has
 *			ended (H20)
 * and each late batch:
 *	late-times	after any outage, a remote client's parts may have any
 *			time since the delegation began, and none much older
 *			(X8)
 * and each refusal of cached data:
 *	needless-stop	it stops only its file (F50)
 * and each restart:
 *	saved-outbox	the saved copies give the same parts again (H14)
 * and each recall that is pending:
 *	hold-left	the mount listens for it, or is returning the delegation
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_MOUNT_H

#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/core/deleg_core_ops.h"
#include "common/table.h"
#include "tests/sim/client/deleg_history.h"
#include "tests/sim/client/library.h"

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
	/*
	 * The mount answered locally, from its copy of the delegated
	 * directories.
	 */
	bool was_held;
	struct deleg_part part;
	struct raftfs_attr attr;
	uint8_t data[DELEG_OP_DATA_MAX];
	size_t data_bytes;

	struct deleg_op *prev, *next, *prev_writer, *next_writer;
	void (*resume)(void *op);
	/*
	 * The write goes directly to the cluster, and not through the
	 * delegation's queue.
	 */
	bool bypasses;
	uint64_t timer;
	int64_t deadline_ns;
	struct deleg_core_change change;
	struct deleg_core_lookup lookup;
	struct deleg_core_read read;
	struct deleg_core_acquire acquire;
	/*
	 * The position of a queued delegated change. `call` is sent only after
	 * that change is committed or has failed.
	 */
	uint64_t barrier;
	/*
	 * The library call that waits for the change `barrier`; NULL for an
	 * fsync.
	 */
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
	/*
	 * Mounts make some filler changes, only so that their batches become
	 * full. The history does not record those changes.
	 */
	/* number of present delegations that have filler changes */
	uint32_t filled_count;
	/*
	 * The history's time at which the last delegation with filler changes
	 * ended.
	 */
	uint64_t filled_until;
	struct deleg_mount *mounts; /* all living mounts */
	/*
	 * True if the simulator freezes, suspends or disconnects mounts at
	 * critical points.
	 */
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
	/*
	 * Saved copies of the delegated changes that wait to be sent, oldest
	 * first. They survive a crash of the mount.
	 */
	struct deleg_copy *copies;
	/*
	 * The id of the mount's latest delegation that can "lapse", according
	 * to a node's state: the mount may still send its changes after the
	 * cluster has broken it.
	 */
	uint64_t lapsing_hold;
	/*
	 * The mount's latest delegation that "guards", according to a node's
	 * state. If the cluster breaks such a delegation, other sessions'
	 * changes wait for this mount's unsent changes.
	 */
	struct deleg_guard guarding;
	/*
	 * The mount asks for delegations that guard (see `guarding`). False
	 * imitates mounts that do not: those with -o exclusive, and earlier
	 * releases.
	 */
	bool asks_for_guards;
	/*
	 * The id of the mount's latest delegation whose start time the state
	 * records, and the cluster time of the log entry that began it.
	 */
	uint64_t newest_hold;
	int64_t began_file_ns;
	struct recall recall;
	struct table heats;
	struct deleg_op *waiters; /* operations that wait for DELEG_CORE_WAKE */
	struct deleg_op *writers; /* operations that have a file open */
	/*
	 * Raw time at which the last write ended that went directly to the
	 * cluster, bypassing the delegation.
	 */
	int64_t bypassed_raw_ns;
	int64_t slept_ns;
	struct {
		/*
		 * The one append that waits in the write cache; there is none
		 * if op.record is NULL.
		 */
		struct deleg_op op;
		int64_t since_raw_ns;
		bool is_sent;
	} cached;
	/*
	 * The id of the last delegation whose cached file data is exempt from
	 * rule H13. That rule says that unsent changes never take effect after
	 * another client's change in the same directory. The exemption applies
	 * if the delegation ended within its lease, a batch arrived after it
	 * was broken, or the mount crashed.
	 */
	uint64_t released_hold;
	/*
	 * The history's time at which the mount last answered a call locally,
	 * from its copy of the delegated directories.
	 */
	uint64_t answered;
	bool has_filled;
	bool is_stopped;
	uint64_t suspend_count;
	uint64_t flush_timer, deposit_timer;
	bool is_flushing;
	bool is_polling;
};

/*
 * Creates a simulated mount. commit_ns is the value of its option -o commit;
 * with 0, the mount takes no delegation.
 */
struct deleg_mount *deleg_mount_new(struct deleg_group *group,
				    struct library *library, int64_t commit_ns);
void deleg_mount_kill(struct deleg_mount *mount);

/* Begin to read the state of a node that has applied every committed entry.
 * Returns false if there is no such node. */
bool deleg_begin_read(struct world *world, uint32_t *node, struct kv *kv);

/* Returns true if kv still has a name that a mount has removed under a valid
 * delegation. kv is from deleg_begin_read(). */
bool deleg_mount_withholds(const struct deleg_group *group, struct kv *kv,
			   uint64_t dir, const char *name);

/*
 * Checks the invariant `hold-left`: if the cluster wants a delegation of this
 * mount back, the mount is listening for that request or is returning the
 * delegation. `kv` is from deleg_begin_read().
 */
void deleg_mount_check_recalls(const struct deleg_mount *mount, struct kv *kv);

/*
 * Call it when `change`, made through `mount`, is acknowledged. It records in
 * the history which changes other mounts had not yet sent for the same
 * directories.
 */
void deleg_mount_overtake(const struct deleg_mount *mount,
			  const struct deleg_change *change);

/* Returns true if the mount has a cached append to the object. The simulated
 * cache answers no reads, so programs leave such a file alone. */
bool deleg_mount_caches(const struct deleg_mount *mount,
			const struct deleg_object *object);

/*
 * The next five functions simulate system calls. Each calls op->done() at the
 * end, perhaps before it returns.
 */
void deleg_mount_change(struct deleg_op *op);
/* simulates open, write and close */
void deleg_mount_append(struct deleg_op *op);
void deleg_mount_lookup(struct deleg_op *op);
void deleg_mount_read(struct deleg_op *op);
void deleg_mount_fsync(struct deleg_op *op);

/*
 * Simulates an unmount. No other operation may be under way. op->err is IO if
 * the mount has lost changes. The mount's simulated process ends after
 * op->done().
 */
void deleg_mount_unmount(struct deleg_op *op);

#endif
