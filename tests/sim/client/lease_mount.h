/* A simulated mount with -o lease, on a node or on another host. A lease is the
 * right to cache inodes until the cluster recalls it. This drives
 * client/mount/core/lessee.h and lent_names.h as client/mount/lease does. Where
 * the real mount blocks a thread, these functions take a callback.
 *
 *	lease_mount.c  the steps of the lease, and a remote mount's cached reads
 *	lease_lend.c   GETATTR and LOOKUP, with the gate
 *	lease_own.c    changes, some of them under a delegation
 *
 * The invariant `stale-cache`: each answer that lessee_proves() would accept is
 * the present one.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_MOUNT_H

#include "client/mount/core/lent_names.h"
#include "tests/sim/client/lease_kernel.h"
#include "tests/sim/client/library.h"
#include "tests/sim/client/listener.h"

#define LEASE_NO_PLACE UINT32_MAX

struct lease_group {
	struct lease_truth truth;
	/* The list of all mounts. It includes dead mounts, because their
	 * kernels keep what they have cached. */
	struct lease_mount *mounts;
	/* A simulated process that no fault strikes. It runs the timers of the
	 * simulated kernels. */
	struct port *port;
	bool stalls; /* mounts pause at critical moments */
	bool holds;  /* mounts also take directory delegations */
};

/* An answer of the cluster that a remote mount has cached. `index` is the
 * answer's log index, or 0 if nothing is cached. */
struct lease_known {
	struct lease_attr attr; /* for a name, only attr.ino is used */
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
	uint64_t open_ino; /* inode of the file that is open, or 0 */
	/* The simulator's true time until which the programs on this mount make
	 * no calls. */
	int64_t pause_until_ns;

	struct lessee_step step;
	uint8_t runs[COMMAND_RUNS_MAX * COMMAND_RUN_BYTES];
	enum rfs_err session_err;
	uint64_t step_timer;
	int64_t due_ns; /* when step_timer fires */
	bool is_stepping;
	struct listener listener;
	bool has_heard;	 /* The listener rests after a recall. */
	bool is_holding; /* A mount has one directory delegation at a time. */
	/* The cluster lacks a delegated change, so reads wait (H7). */
	bool is_behind;
	/* The last session that asked for a directory delegation. */
	uint64_t deleg_core_session;

	/* GETATTR requests for directories that wait for their reply. The mount
	 * holds such a reply back until the kernel has dropped the directory's
	 * outdated names from its cache. */
	struct lease_request *waiters;
	uint64_t gate_timer;
	struct lease_round *rounds[LEASE_DIRS];
};

struct lease_mount *lease_mount_new(struct lease_group *group,
				    struct library *library);
void lease_mount_kill(struct lease_mount *mount);
/* Checks that nothing outdated is valid in the kernel's cache or in the mount's
 * own cache. */
void lease_mount_check(struct lease_mount *mount);

/* --- requests of the kernel --- */

/* One lookup of a name or of attributes, which the cluster or the mount's cache
 * answers. */
struct lease_read {
	struct lease_mount *mount;
	/* The number of the name to look up, or LEASE_NO_PLACE to get the
	 * attributes of `ino`. */
	uint32_t place;
	uint64_t ino;
	/* gets `ctx` when the read has ended, perhaps at once */
	void (*done)(void *ctx);
	void *ctx;

	enum rfs_err err; /* the result; OK also if the name does not exist */
	struct lease_attr attr;
};

/* A GETATTR or LOOKUP of the kernel. The caller sets the fields up to `ctx`,
 * and zeroes the rest. */
struct lease_request {
	/* The caller sets read.mount. For lease_lend_look(), it also sets
	 * read.place and read.ino. */
	struct lease_read read;
	int32_t thread;
	/* Called when the kernel has taken the reply. */
	void (*done)(void *ctx);
	void *ctx;

	struct lease_request *prev, *next;
	uint64_t stamp, tick;
	int64_t attr_ns, name_ns, deadline_ns;
	struct lent_dir *gate;
	struct lent_waiter waiter;
	const struct lease_round *round;
	bool had_round, passes;
};

/* Serves a GETATTR or LOOKUP of the simulated kernel. The answer is in
 * request->read when request->done() is called. */
void lease_lend_look(struct lease_request *request);

struct lease_command {
	DistributedFs__FileOp op;
	/* The numbers of the names that the command changes. Only a rename uses
	 * the second. */
	uint32_t places[2];
	uint64_t ino;	 /* the inode that is changed or linked, or 0 */
	uint64_t source; /* the source inode of a copy */
	bool exchanges;
};

/* Makes a change through this mount. The simulated kernel must hold the locks
 * of the directories that change. done() gets the result when the kernel has
 * taken the reply. */
void lease_own_change(struct lease_mount *mount,
		      const struct lease_command *command, int32_t thread,
		      void (*done)(void *ctx, enum rfs_err err), void *ctx);

/* Re-examines the requests that wait for the kernel to drop outdated names.
 * Call it when a change through this mount has ended, or the kernel has
 * released a directory's lock. */
void lease_lend_wake(struct lease_mount *mount);

/* --- shared by lease_mount.c, lease_lend.c and lease_own.c --- */

struct lent_now lease_mount_now(const struct lease_mount *mount);
struct lease_entry *lease_mount_entry(struct lease_mount *mount, uint64_t ino);
struct lent_place lease_mount_place(const struct lease_mount *mount,
				    uint32_t place);
uint64_t lease_mount_name_hash(const struct lease_mount *mount, uint32_t place);
void lease_mount_read(struct lease_read *read);
void lease_mount_take_back(struct lease_mount *mount, struct hold_run run);
/* Lets the mount send its next request about its lease, if one is due. Call it
 * after anything that may make one due. */
void lease_mount_wake(struct lease_mount *mount);
/* Run `call` in the mount's process, after the delay of a thread's wake-up. The
 * mount may be paused or cut off meanwhile. */
void lease_mount_later(struct lease_mount *mount, void (*call)(void *ctx),
		       void *ctx);

#endif
