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
	bool was_held; /* answered from the delegated tree */
	struct deleg_part part;
	struct raftfs_attr attr;
	uint8_t data[DELEG_OP_DATA_MAX];
	size_t data_bytes;

	struct deleg_op *prev, *next, *prev_writer, *next_writer;
	void (*resume)(void *op);
	bool bypasses; /* the write bypasses the delegation */
	uint64_t timer;
	int64_t deadline_ns;
	struct deleg_core_change change;
	struct deleg_core_lookup lookup;
	struct deleg_core_read read;
	struct deleg_core_acquire acquire;
	/* The delegated change that must be settled before the call is sent. */
	uint64_t barrier;
	/* The call that waits for the barrier; NULL for an fsync. */
	struct call *call;
	void (*answered)(void *op, struct call *call);
	DistributedFs__FileAttr wanted;
};

struct deleg_group {
	struct deleg_history *history;
	const uint64_t *dirs; /* DELEG_DIRS inodes */
	bool caches;	      /* mounts may keep appends in open files */
	/* Some changes only serve to fill batches, and the history does not
	 * record them. */
	uint32_t filled_count; /* delegations that have such changes now */
	/* The history's time at which the last such delegation ended. */
	uint64_t filled_until;
	struct deleg_mount *mounts; /* all living mounts */
	/* True if mounts freeze, suspend or are cut off at critical moments. */
	bool stalls;
};

struct deleg_guard {
	uint64_t hold;
	uint64_t session; /* the session that got the delegation */
};

struct deleg_mount {
	struct deleg_mount *prev, *next;
	struct deleg_group *group;
	int64_t stalled_until_ns; /* true time */
	struct library *library;
	struct deleg_core core;
	/* Saved copies of the outbox's changes, oldest first. They survive a
	 * crash. */
	struct deleg_copy *copies;
	/* The mount's latest delegation that a node's state has shown as able
	 * to lapse. */
	uint64_t lapsing_hold;
	/* The latest delegation that a node's state has shown as guarding, that
	 * is, as making other sessions' changes wait after a lapse. */
	struct deleg_guard guarding;
	/* False imitates mounts that ask for no guarding delegation: owners of
	 * a directory, and earlier releases. */
	bool asks_for_guards;
	/* The latest delegation that records its start, and the cluster time of
	 * the entry that began it. */
	uint64_t newest_hold;
	int64_t began_file_ns;
	struct recall recall;
	struct table heats;
	struct deleg_op *waiters; /* operations that wait for DELEG_CORE_WAKE */
	struct deleg_op *writers; /* operations that have a file open */
	/* When the last write that bypassed the delegation ended. */
	int64_t bypassed_raw_ns;
	int64_t slept_ns;
	struct {
		/* The cache is empty if op.record is NULL. */
		struct deleg_op op;
		int64_t since_raw_ns;
		bool is_sent;
	} cached;
	/* The last delegation for which the rule against overtaking (H13) does
	 * not cover cached data: it ended within its lease, a late batch
	 * arrived, or the mount crashed. */
	uint64_t released_hold;
	/* The history's time of the last answer from the delegated tree. */
	uint64_t answered;
	bool has_filled;
	bool is_stopped;
	uint64_t suspend_count;
	uint64_t flush_timer, deposit_timer;
	bool is_flushing;
	bool is_polling;
};

/* With commit_ns 0, the mount takes no delegation. */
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

/* Check `hold-left`. kv is from deleg_begin_read(). */
void deleg_mount_check_recalls(const struct deleg_mount *mount, struct kv *kv);

/* Call it when the change is acknowledged. It tells the history which unsent
 * changes of other mounts this change has overtaken. */
void deleg_mount_overtake(const struct deleg_mount *mount,
			  const struct deleg_change *change);

/* Returns true if the mount has a cached append to the object. The simulated
 * cache answers no reads, so programs leave such a file alone. */
bool deleg_mount_caches(const struct deleg_mount *mount,
			const struct deleg_object *object);

/* op->done() may be called before these return. */
void deleg_mount_change(struct deleg_op *op);
void deleg_mount_append(struct deleg_op *op); /* open, write, close */
void deleg_mount_lookup(struct deleg_op *op);
void deleg_mount_read(struct deleg_op *op);
void deleg_mount_fsync(struct deleg_op *op);

/* No other operation may be under way. op->err is IO if the mount has stopped.
 * The process ends after op->done(). */
void deleg_mount_unmount(struct deleg_op *op);

#endif
