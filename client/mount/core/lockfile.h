/* The locks of one file on a mount, and how the cluster learns of them.
 *
 *	             nobody else has or wants a lock
 *	CLUSTER  ------------------------------------->  BORROWED
 *	         <-------------------------------------
 *	          recalled, idle, or a wait may deadlock
 *
 * CLUSTER: each lock is an entry of the log. BORROWED: the mount has the file's
 * lock delegation, and decides without a message.
 *
 * The cluster cannot know what a dead or stopped mount has released under its
 * delegation, and waits for the end of its session. So the delegation is
 * returned soon after a release: at once after the file's first use, and after
 * a short pause if programs use it again (rule F31).
 *
 * The table here never has more than the cluster has granted. A command without
 * an answer may leave more in the cluster. The file is then in doubt, and takes
 * no lock until the cluster has got the table (rule F20).
 *
 * When the session ends, the next one may get the locks back (rule F49). The
 * host asks for that before it uses the new session, and then sets `heir`.
 * Otherwise the locks are lost. They stay in the table, and keep the file
 * fenced (client/lib/core/fences.h), until their programs give them up.
 *
 * The host (client/mount/lock/locks.c, or the simulator) begins a round, and
 * then calls lockfile_step() and carries out its task until there is none. A
 * file has one round at a time. Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LOCKFILE_H
#define RAFTFS_CLIENT_MOUNT_CORE_LOCKFILE_H

#include "client/lib/core/lockcall.h"

enum lockfile_op { LOCKFILE_TAKE, LOCKFILE_RELEASE, LOCKFILE_TEST };

struct lockfile_request {
	/* Set by the host; the rest is zero. */
	enum lockfile_op op;
	struct lock lock; /* TEST: afterwards the lock in the way, if found */
	bool blocks;	  /* TAKE: it waits for the lock */
	bool sends_first; /* RELEASE: the mount has unsent changes (F51) */
	bool has_ranges;  /* its owner may have ranges, in any file */
	int64_t begun_raw_ns;
	int64_t timeout_ns; /* for an outage before it has begun to wait */

	/* The result. */
	bool ended;
	enum rfs_err err;
	bool found;

	struct lockfile_request *prev, *next;
	_Atomic unsigned int signal_state;
	uint64_t ticket;     /* it waits in the cluster */
	int64_t lent_raw_ns; /* since when it waits for a recall; or 0 */
	bool has_waited;     /* it blocks, and no time limit counts any more */
};

enum lockfile_need {
	LOCKFILE_NEEDS_NOTHING = 0,
	/* Run file->call. */
	LOCKFILE_NEEDS_CALL,
	/* Bring all that was written to the file, also through mappings, into
	 * the cluster. */
	LOCKFILE_NEEDS_WRITE,
	/* Set the file's fence to file->fence; 0 removes it. */
	LOCKFILE_NEEDS_FENCE,
	/* file->request has ended and is the host's again. Answer it if
	 * lockfile_claim() allows that. */
	LOCKFILE_NEEDS_ANSWER,
	/* Answer file->request with EINTR. It ends later. */
	LOCKFILE_NEEDS_INTERRUPT,
};

/* Events for the log; the host clears them. */
enum {
	LOCKFILE_NOTE_NOT_RETURNED = 2,	 /* see return_err */
	LOCKFILE_NOTE_FOREIGN_INDEX = 4, /* of SQLite */
	LOCKFILE_NOTE_FOREIGN_LMDB = 8,
};

/* base/mountstate.h stores these numbers. */
enum lockfile_mode {
	LOCKFILE_CLUSTER = 0,
	LOCKFILE_BORROWED = 1,
	/* A mount up to 0.16.0 has granted the locks without the cluster. */
	LOCKFILE_UNGRANTED = 2,
};

#define LOCKFILE_PLAN_MAX 12u

struct lockfile {
	uint64_t ino;
	struct lockfile_request *requests; /* oldest first; the host appends */
	_Atomic bool recalled;		   /* any thread may set it */
	_Atomic uint64_t held_in; /* the session of the locks; 0: none */
	_Atomic uint64_t heir;	  /* the last session that got them back */

	/* Effects. */
	struct lockfile_request *request; /* being served; may be NULL */
	struct lockcall call;
	uint64_t fence;
	unsigned int notes;
	enum rfs_err return_err;

	enum lockfile_mode mode;
	uint64_t session;
	struct locktable table; /* granted locks only */
	bool in_doubt;
	bool has_lapsed; /* its session has ended, and no other is in use yet */
	bool lost;
	bool unwritten; /* a mapping may have changes from a former lock */
	bool warned;	/* of a foreign index */
	/* Another client has had byte 0, or may have, since this mount last got
	 * it (walindex.h). */
	bool is_byte_0_foreign;
	enum rfs_err outage; /* no call is tried until the next round */
	int64_t used_raw_ns;
	int64_t borrow_raw_ns; /* not before */
	int64_t return_raw_ns; /* not before, unless it is recalled */
	bool has_released;     /* under this delegation */
	uint64_t use_count;    /* how often the last lock was released */

	/* The round in progress. */
	enum rfs_err (*plan[LOCKFILE_PLAN_MAX])(struct lockfile *file,
						enum rfs_err err);
	unsigned int plan_count;
	enum lockfile_need need;
	enum rfs_err result;
	int64_t now_ns;
	struct lockfile_request *upcoming;
	bool was_recalled; /* when the round began */
	bool freed;	   /* there is room now: earlier requests may go on */
};

void lockfile_init(struct lockfile *file, uint64_t ino);

/* The host removes the fence. */
void lockfile_fini(struct lockfile *file);

/* The session that has the locks, also if the file has not noticed its heir. */
uint64_t lockfile_session(const struct lockfile *file);

/* The call that gets these locks back after the end of their session. */
enum lockcall_op lockfile_reclaim_op(const struct locktable *table,
				     bool is_unwritten);

/* Is a call due that may change locks in the cluster? Save the state first. */
bool lockfile_call_changes(const struct lockfile *file);

/* At any moment, the state that another process may go on from. It claims no
 * more than the cluster has, whatever becomes of waiting requests and of the
 * call under way. Returns the file, or *copy after filling it. The caller
 * zeroes *copy before, and calls lockfile_fini() for it. */
const struct lockfile *lockfile_successor(const struct lockfile *file,
					  struct lockfile *copy);

/* In that process, when table, session, mode and `unwritten` are set. The host
 * sets the fence, and makes a round soon. */
void lockfile_resume(struct lockfile *file);

/* A round notices the end of the session, ends a doubt, returns a delegation
 * that is recalled or idle, and then tries each request once. */
void lockfile_begin_round(struct lockfile *file);

/* Can this request do without a call and a write? valid_session: as
 * session_lease_valid(). */
bool lockfile_is_quick(const struct lockfile *file,
		       const struct lockfile_request *request,
		       uint64_t valid_session);

/* A round for one such request, which is in no list and gets no ANSWER. Unless
 * it has ended afterwards, the host appends it. */
void lockfile_begin_quick(struct lockfile *file,
			  struct lockfile_request *request);

enum lockfile_need lockfile_step(struct lockfile *file, int64_t now_ns);

/* A signal has reached the program; any thread may say so. True: answer EINTR
 * now, and make a round. An abandoned request leaves nothing behind. */
bool lockfile_signal(struct lockfile_request *request);

/* From here on no signal ends the request. False: one has. */
bool lockfile_claim(struct lockfile_request *request);

/* When the next round is due though nothing happens; INT64_MAX: never. */
int64_t lockfile_due_raw_ns(const struct lockfile *file, int64_t now_ns);

/* Can the file be forgotten? */
bool lockfile_is_unused(const struct lockfile *file, int64_t now_ns);

#endif
