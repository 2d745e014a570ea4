/* A simulated mount with -o lease, on a node or remote. It drives
 * client/mount/core/lessee.h and lent_names.h as client/mount/lease does. Where
 * the mount blocks a thread, these functions take a callback.
 *
 *	lease_mount.c  the steps of the lease, and reads with a remote's cache
 *	lease_lend.c   GETATTR and LOOKUP, with the gate
 *	lease_own.c    changes, some of them under a hold
 *
 * The invariant `stale-cache`: each answer that lessee_proves() would accept is
 * the present one.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_MOUNT_H

#include "client/mount/core/lent_names.h"
#include "client/mount/core/recall.h"
#include "tests/sim/client/lease_kernel.h"
#include "tests/sim/client/library.h"

#define LEASE_NO_PLACE UINT32_MAX

struct lease_group {
	struct lease_truth truth;
	struct lease_mount *mounts; /* also dead ones: their kernels live */
	struct port *port;	    /* spared, for timers of kernels */
	bool stalls;		    /* mounts stop at critical moments */
	bool holds;		    /* they take holds */
};

/* An answer of the cluster that a remote mount keeps. index 0: none. */
struct lease_known {
	struct lease_attr attr; /* of a name only ino counts */
	uint64_t index;
};

struct lease_entry {
	struct table_link link;
	uint64_t ino;
	struct lessee_seen seen;
	struct lease_known known;
};

struct lease_mount {
	struct lease_mount *prev, *next;
	struct lease_group *group;
	struct world *world;
	struct library *library;
	bool is_dead;
	struct lease_kernel kernel;
	struct lessee *lessee;
	struct lent_names names;
	struct table entries;
	struct lease_known known_names[LEASE_PLACES];
	uint64_t open_ino;	/* 0: no file is open */
	int64_t pause_until_ns; /* of its programs, in true time */

	struct lessee_step step;
	uint8_t runs[COMMAND_RUNS_MAX * COMMAND_RUN_BYTES];
	enum rfs_err session_err;
	uint64_t step_timer;
	int64_t due_ns; /* of that timer */
	bool is_stepping;
	struct recall recall;
	bool is_polling;
	uint64_t deleg_core_session; /* that asked for a hold last */

	struct lease_request *waiters; /* at gates */
	uint64_t gate_timer;
	struct lease_round *rounds[LEASE_DIRS];
};

struct lease_mount *lease_mount_new(struct lease_group *group,
				    struct library *library);
void lease_mount_kill(struct lease_mount *mount);
/* The invariants of its kernel and its cache. */
void lease_mount_check(struct lease_mount *mount);

/* --- requests of the kernel --- */

/* A read of the cluster or of the cache. */
struct lease_read {
	struct lease_mount *mount;
	uint32_t place; /* LEASE_NO_PLACE: the attributes of ino */
	uint64_t ino;
	void (*done)(void *ctx); /* may be called at once */
	void *ctx;

	enum rfs_err err; /* OK also for an absent name */
	struct lease_attr attr;
};

/* The caller sets the first group and zeroes the rest. */
struct lease_request {
	struct lease_read read; /* mount, and for a look place and ino */
	int32_t thread;
	void (*done)(void *ctx); /* the kernel has taken the reply */
	void *ctx;

	struct lease_request *prev, *next;
	uint64_t stamp, tick;
	int64_t attr_ns, name_ns, deadline_ns;
	struct lent_dir *gate;
	struct lent_waiter waiter;
	const struct lease_round *round;
	bool had_round, passes;
};

/* GETATTR or LOOKUP; the answer is in request->read. */
void lease_lend_look(struct lease_request *request);

struct lease_command {
	DistributedFs__FileOp op;
	uint32_t places[2]; /* two are a rename */
	uint64_t ino;	    /* that is changed or linked; 0: none */
	uint64_t source;    /* of a copy */
	bool exchanges;
};

/* The kernel has the locks of the directories. done() gets the result when the
 * kernel has taken the reply. */
void lease_own_change(struct lease_mount *mount,
		      const struct lease_command *command, int32_t thread,
		      void (*done)(void *ctx, enum rfs_err err), void *ctx);

/* An own change has ended, or the kernel has released a directory's lock. */
void lease_lend_wake(struct lease_mount *mount);

/* --- for the three files --- */

struct lent_now lease_mount_now(const struct lease_mount *mount);
struct lease_entry *lease_mount_entry(struct lease_mount *mount, uint64_t ino);
struct lent_place lease_mount_place(const struct lease_mount *mount,
				    uint32_t place);
uint64_t lease_mount_name_hash(const struct lease_mount *mount, uint32_t place);
void lease_mount_read(struct lease_read *read);
void lease_mount_take_back(struct lease_mount *mount, struct hold_run run);
/* After anything that may make a step due. */
void lease_mount_wake(struct lease_mount *mount);
/* Call in the mount's process, after a thread's wake-up. Before that the mount
 * may stop or be cut off. */
void lease_mount_later(struct lease_mount *mount, void (*call)(void *ctx),
		       void *ctx);

#endif
