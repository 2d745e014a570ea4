/* The locks of one file on this mount, and how the cluster learns of them.
 *
 *	             nobody else has or wants a lock
 *	CLUSTER  ------------------------------------->  BORROWED
 *	         <-------------------------------------
 *	          recalled, idle, or a wait may deadlock
 *
 * CLUSTER: each lock is an entry of the log. BORROWED: the cluster has lent the
 * file's lock table to the mount, which decides without a message. ALONE: the
 * cluster has a node that knows no locks, so they hold within the mount.
 *
 * The table here never has more than the cluster has granted. A command without
 * an answer may leave more in the cluster. The file is then in doubt, and takes
 * no lock until the cluster has got the table (rule F20).
 *
 * When the session ends, the locks are lost. They stay in the table, and keep
 * the file fenced (client/lib/fences.h), until their programs give them up.
 *
 * Not thread-safe: locks.c lets one thread at a time work on a file.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_LOCKFILE_H
#define RAFTFS_CLIENT_MOUNT_LOCK_LOCKFILE_H

#include "client/lib/locks.h"

/* A request with both bits has been answered with EINTR. */
#define LOCKFILE_WAITS	   1u /* a signal may end it */
#define LOCKFILE_SIGNALLED 2u
#define LOCKFILE_ABANDONED (LOCKFILE_WAITS | LOCKFILE_SIGNALLED)

enum lockfile_op { LOCKFILE_TAKE, LOCKFILE_RELEASE, LOCKFILE_TEST };

struct lockfile_request {
	struct lockfile_request *next;
	enum lockfile_op op;
	struct lock lock; /* TEST: afterwards the lock in the way, if found */
	bool blocks;	  /* TAKE: it waits for the lock */
	bool has_ranges;  /* its owner may have ranges, in any file */
	int64_t begun_raw_ns;
	_Atomic unsigned int state;

	uint64_t ticket;     /* it waits in the cluster */
	int64_t lent_raw_ns; /* since when it waits for a borrower; or 0 */
	bool has_waited;     /* it blocks, and no time limit counts any more */
	enum rfs_err err;
	bool found;
};

/* Brings all that was written to the file, also through mappings, into the
 * cluster. It waits for WRITE requests, so no FUSE worker may call it. */
struct lockfile_writer {
	void (*write)(void *ctx, uint64_t ino);
	void *ctx;
};

struct lockfile {
	struct locks_of of;
	const struct lockfile_writer *writer;
	struct lockfile_request *requests; /* oldest first; locks.c keeps it */
	_Atomic bool recalled;		   /* any thread may set it */
	_Atomic uint64_t held_in; /* the session of the locks; 0: none */
	bool freed; /* a step has made room: earlier requests may go on */

	enum { LOCKFILE_CLUSTER, LOCKFILE_BORROWED, LOCKFILE_ALONE } mode;
	struct locktable table; /* granted locks only */
	bool in_doubt;
	bool lost;
	bool unwritten; /* a mapping may have changes from a former lock */
	bool warned;	/* of a foreign WAL index */
	uint64_t fence;
	enum rfs_err outage; /* no call is tried until lockfile_tend() */
	int64_t used_raw_ns;
	int64_t borrow_raw_ns; /* not before */
};

void lockfile_init(struct lockfile *file, struct raftfs *fs, uint64_t ino,
		   const struct lockfile_writer *writer);
void lockfile_fini(struct lockfile *file);

/* Would one lockfile_step() end this request, without a call or the writer? */
bool lockfile_is_quick(const struct lockfile *file,
		       const struct lockfile_request *request);

/* Call before each round of steps: notices the end of the session, ends a
 * doubt, and returns a table that is recalled or idle. */
void lockfile_tend(struct lockfile *file);

/* True: the request has ended, with request->err. An abandoned one leaves
 * nothing behind. */
bool lockfile_step(struct lockfile *file, struct lockfile_request *request);

/* From here on no signal ends the request. False: one has. */
bool lockfile_claim(struct lockfile_request *request);

/* When the next round is due though nothing happens; INT64_MAX: never. */
int64_t lockfile_due_raw_ns(const struct lockfile *file);

/* Can the file be forgotten? */
bool lockfile_is_unused(const struct lockfile *file);

#endif
