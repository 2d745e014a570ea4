/* A simulated mount with -o commit. It drives client/mount/core/deleg_core.h
 * and recall.h as client/mount/delegation does, on a simulated libraftfs. Where
 * the mount blocks a thread, these functions take a callback.
 *
 * It checks each answer that comes from the held tree:
 *	stale-holder	no node has applied the end of that hold (H8)
 *	one-holder	no other mount would answer for that inode now (H1)
 * and each end of a hold:
 *	same-result	the cluster refuses no held change, and the tree
 *			misses none that the cluster makes (H2)
 *	early-loss	no hold is lost during its lease (H8)
 * and each restart:
 *	saved-outbox	the copies give the same parts again (H14)
 * and each recall that is pending:
 *	hold-left	the mount listens for it, or is returning that hold
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_MOUNT_H

#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/core/deleg_core_ops.h"
#include "common/table.h"
#include "tests/sim/client/deleg_history.h"
#include "tests/sim/client/library.h"

#define DELEG_OP_DATA_MAX 128u

struct deleg_op;

struct deleg_group {
	struct deleg_history *history;
	struct deleg_mount *mounts; /* all that live */
	bool stalls; /* they freeze, suspend or are cut off at critical moments
		      */
};

struct deleg_mount {
	struct deleg_mount *prev, *next;
	struct deleg_group *group;
	int64_t stalled_until_ns; /* true time */
	struct library *library;
	struct deleg_core core;
	struct deleg_copy *copies; /* of the outbox, oldest first */
	uint64_t sent_in_session; /* parts that its hold's session may have sent
				   */
	/* A node that has not met all others grants holds that cannot lapse. */
	uint64_t lapsing_hold; /* the last one that can */
	struct recall recall;
	struct table heats;
	struct deleg_op *waiters; /* for DELEG_CORE_WAKE */
	struct deleg_op *writers; /* they have a file open */
	int64_t bypassed_raw_ns;  /* when the last write outside ended */
	int64_t slept_ns;
	struct losses losses;
	uint64_t suspend_count;
	uint64_t flush_timer;
	bool is_flushing;
	bool is_polling;
};

/* One system call. The caller sets the first group and zeroes the rest. */
struct deleg_op {
	struct deleg_mount *mount;
	/* A read uses ino and name only. dir: where ino was looked up. */
	struct command command;
	uint64_t dir;
	struct loss_cursor *cursor; /* for a write and for fsync */
	int32_t process;
	void (*done)(struct deleg_op *op);

	enum rfs_err err;
	bool was_held; /* the tree has answered */
	struct deleg_part part;
	struct raftfs_attr attr;
	uint8_t data[DELEG_OP_DATA_MAX];
	size_t data_bytes;

	struct deleg_op *prev, *next, *prev_writer, *next_writer;
	void (*resume)(void *op);
	bool bypasses; /* it writes outside */
	uint64_t timer;
	int64_t deadline_ns;
	struct deleg_core_change change;
	struct deleg_core_lookup lookup;
	struct deleg_core_read read;
	struct deleg_core_acquire acquire;
	uint64_t barrier; /* a change */
	struct call *call; /* behind the barrier */
	void (*answered)(void *op, struct call *call);
	DistributedFs__FileAttr wanted;
};

/* commit_ns 0: it holds nothing. */
struct deleg_mount *deleg_mount_new(struct deleg_group *group,
				    struct library *library, int64_t commit_ns);
void deleg_mount_kill(struct deleg_mount *mount);

/* Begin to read a state that has every committed entry. False: no node has. */
bool deleg_begin_read(struct world *world, uint32_t *node, struct kv *kv);

/* Does such a state have a name that a mount with a valid hold has removed? */
bool deleg_mount_withholds(const struct deleg_group *group, struct kv *kv,
			   uint64_t dir, const char *name);

/* kv: such a state. */
void deleg_mount_check_recalls(const struct deleg_mount *mount, struct kv *kv);

/* op->done() may be called before these return. */
void deleg_mount_change(struct deleg_op *op);
void deleg_mount_append(struct deleg_op *op); /* open, write, close */
void deleg_mount_lookup(struct deleg_op *op);
void deleg_mount_read(struct deleg_op *op);
void deleg_mount_fsync(struct deleg_op *op);

/* No other operation is under way. HOLD_LOST: it names a loss. The process ends
 * after op->done(). */
void deleg_mount_unmount(struct deleg_op *op);

#endif
