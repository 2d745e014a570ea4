/* A simulated mount with -o commit. It drives client/mount/core/deleg_core.h
 * and recall.h as client/mount/delegation does, on a simulated libraftfs. Where
 * the mount blocks a thread, these functions take a callback.
 *
 * When its core has lost a change, it stops: it sends no more batches, and
 * every call and every reply is EIO (F50). One append at a time may wait in the
 * cache of an open file, as in client/mount/file.
 *
 * It checks each answer that comes from the held tree:
 *	stale-holder	no node has applied the end of that hold (H8)
 *	one-holder	no other mount would answer for that inode now (H1)
 * and each end of a hold:
 *	same-result	the cluster refuses no held change, and the tree
 *			misses none that the cluster makes (H2)
 *	early-loss	no hold is lost during its lease (H8)
 * and each batch:
 *	stored-part	it names only chunks that have a receipt (H17)
 * and each stop:
 *	live-loss	the hold did not guard, or its session has ended (H20)
 * and each late batch:
 *	late-times	after any outage, a remote client's parts may have the
 *			times since the start of the hold, and none much older
 *			(X8)
 * and each refusal of cached data:
 *	needless-stop	it stops only its file (F50)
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

struct deleg_mount;

/* One system call. The caller sets the first group and zeroes the rest. */
struct deleg_op {
	struct deleg_mount *mount;
	/* A read uses ino and name only. dir: where ino was looked up. */
	struct command command;
	uint64_t dir;
	struct deleg_change *record; /* of a change */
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
	uint64_t barrier;  /* a change */
	struct call *call; /* behind the barrier */
	void (*answered)(void *op, struct call *call);
	DistributedFs__FileAttr wanted;
};

struct deleg_group {
	struct deleg_history *history;
	const uint64_t *dirs; /* DELEG_DIRS inodes */
	bool caches;	      /* mounts may keep appends in open files */
	/* The history lacks the changes that only fill batches. */
	uint32_t filled_count;	    /* of holds that have some */
	uint64_t filled_until;	    /* when the last such hold ended */
	struct deleg_mount *mounts; /* all that live */
	bool stalls; /* they freeze, suspend or are cut off at critical moments
		      */
};

struct deleg_guard {
	uint64_t hold;
	uint64_t session; /* of the grant */
};

struct deleg_mount {
	struct deleg_mount *prev, *next;
	struct deleg_group *group;
	int64_t stalled_until_ns; /* true time */
	struct library *library;
	struct deleg_core core;
	struct deleg_copy *copies;   /* of the outbox, oldest first */
	uint64_t lapsing_hold;	     /* the last one that a node has shown */
	struct deleg_guard guarding; /* the same, of those that guard */
	bool asks_for_guards;	     /* owners and earlier releases do not */
	uint64_t newest_hold;	     /* and the file time of its entry */
	int64_t began_file_ns;
	struct recall recall;
	struct table heats;
	struct deleg_op *waiters; /* for DELEG_CORE_WAKE */
	struct deleg_op *writers; /* they have a file open */
	int64_t bypassed_raw_ns;  /* when the last write outside ended */
	int64_t slept_ns;
	struct {
		struct deleg_op op; /* op.record NULL: the cache is empty */
		int64_t since_raw_ns;
		bool is_sent;
	} cached;
	uint64_t released_hold; /* its end, or a late batch, came in time */
	uint64_t answered;	/* from the tree, in the history's time */
	bool has_filled;
	bool is_stopped;
	uint64_t suspend_count;
	uint64_t flush_timer, store_timer;
	bool is_flushing;
	bool is_polling;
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

/* The change is acknowledged. Tells the history what others have not sent. */
void deleg_mount_overtake(const struct deleg_mount *mount,
			  const struct deleg_change *change);

/* The cache answers no reads, so programs leave such a file alone. */
bool deleg_mount_caches(const struct deleg_mount *mount,
			const struct deleg_object *object);

/* op->done() may be called before these return. */
void deleg_mount_change(struct deleg_op *op);
void deleg_mount_append(struct deleg_op *op); /* open, write, close */
void deleg_mount_lookup(struct deleg_op *op);
void deleg_mount_read(struct deleg_op *op);
void deleg_mount_fsync(struct deleg_op *op);

/* No other operation is under way. IO: the mount has stopped. The process ends
 * after op->done(). */
void deleg_mount_unmount(struct deleg_op *op);

#endif
