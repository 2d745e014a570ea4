/* When a mount takes, confirms and releases the program lock of a file (rule
 * F54; storaged/core/session/program_locks.h has the cluster's side).
 *
 * The lock must not slow down builds and copies, which start and write many
 * executable files. So the mount keeps a lock for a while after its use. And
 * only a few opens in a row wait for a commit. Further ones just read whether
 * another host's lock is in the way, and get their own lock in the background
 * if the file stays open.
 *
 * An *attempt* to take the lock is one command, or several if other hosts must
 * be asked. A lock that the mount cannot get for any other reason than another
 * host's use does not fail the open.
 *
 * No I/O: lock/programs.c drives it. Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_PROGRAM_LOCK_H
#define RAFTFS_CLIENT_MOUNT_CORE_PROGRAM_LOCK_H

#include "client/lib/core/lockcall.h"
#include "storaged/core/command.h"

/* The flag that the kernel adds to an OPEN for execve(2). */
#define PROGRAM_OPEN_FOR_EXEC 0x20

/* So many opens in a row may wait for a commit, and then one in each period. */
#define PROGRAM_WAITS_MAX 8
#define PROGRAM_PERIOD_NS NS_PER_SEC
/* A use that has not waited for its lock gets it after this time. */
#define PROGRAM_DEFER_NS (100 * NS_PER_MS)
/* How long a lock is kept after its use. */
#define PROGRAM_KEEP_NS (30 * NS_PER_SEC)
/* The lock of a host that does not answer is broken after this time. */
#define PROGRAM_SILENCE_NS LOCKCALL_RECALL_NS

enum program_use {
	PROGRAM_UNUSED = 0,
	PROGRAM_RUNS = COMMAND_PROGRAM_RUNS,
	PROGRAM_WRITES = COMMAND_PROGRAM_WRITES,
};

/* Limits the waits of all opens of a mount. All zero at first. */
struct program_pace {
	/* Each wait for a commit adds a period; never far ahead of the clock.
	 */
	int64_t spent_raw_ns;
	/* No open asks the cluster before this time. */
	int64_t quiet_raw_ns;
};

/* One file. All zero at first. */
struct program_lock {
	unsigned int counts[PROGRAM_WRITES + 1]; /* present uses, by kind */
	enum program_use latest;
	int64_t idle_raw_ns; /* when the last use ended */

	/* The lock that the cluster has granted in `session`. */
	enum program_use held;
	uint64_t session;
	bool may_be_held; /* the cluster may have a lock, whatever `held` says
			   */
	/* Another host waits until the lock is confirmed or released. The
	 * driver sets this and may_be_held when it hears of that. */
	bool is_wanted;
	/* When the next command for a use without a lock is due. */
	int64_t take_raw_ns;

	struct program_attempt {
		enum program_use use; /* PROGRAM_UNUSED: no attempt is open */
		/* The log index at which the other holders were asked, and the
		 * time of that answer; both 0 before. */
		uint64_t asked_index;
		int64_t asked_raw_ns;
		bool was_refused;
	} attempt;
};

/* Returns the use that an open with these flags of FUSE makes of a file. */
enum program_use program_use_of(uint64_t ino, int flags, bool is_executable);

/* These two count the beginning and the end of a use. */
void program_lock_begin(struct program_lock *lock, enum program_use use,
			int64_t now_ns);
void program_lock_end(struct program_lock *lock, enum program_use use,
		      int64_t now_ns);

enum program_plan {
	PROGRAM_GO_ON = 0,
	/* Read whether a lock is in the way, and make an attempt only then. */
	PROGRAM_TEST,
	PROGRAM_TAKE, /* make an attempt, and wait for its end */
};

/* Decides what an open must do. `session` is the one that is certainly valid,
 * or 0. is_unsent says that the cluster may lack the file. */
enum program_plan program_lock_plan(struct program_lock *lock,
				    struct program_pace *pace,
				    enum program_use use, uint64_t session,
				    bool is_unsent, int64_t now_ns);

/* Reports the result of a call that an open has waited for. */
void program_pace_note(struct program_pace *pace, enum rfs_err err,
		       int64_t now_ns);

/* Fills in the flags and the cookie of the attempt's next OP_LOCK_PROGRAM. It
 * begins a new attempt unless one for this use is open. */
void program_lock_ask(struct program_lock *lock, enum program_use use,
		      int64_t now_ns, DistributedFs__FileRequest *request);

enum program_verdict {
	PROGRAM_GRANTED,
	PROGRAM_AGAIN,	 /* ask again at lock->take_raw_ns */
	PROGRAM_REFUSED, /* another host uses the file: ETXTBSY */
	PROGRAM_FAILED,	 /* the use goes on without a lock */
};

/* Reports the command's result and FileReply.value, and the session in which it
 * ran. */
enum program_verdict program_lock_answered(struct program_lock *lock,
					   enum rfs_err err, uint64_t value,
					   uint64_t session, int64_t now_ns);

/* Returns the present use of the file. */
enum program_use program_lock_use(const struct program_lock *lock);

/* Return when the background must next call program_lock_ask() for the present
 * use, and when it must release the lock; INT64_MAX for never. */
int64_t program_lock_take_raw_ns(const struct program_lock *lock,
				 uint64_t session);
int64_t program_lock_release_raw_ns(const struct program_lock *lock,
				    int64_t now_ns);

/* Call the first before OP_UNLOCK_PROGRAMS is sent, and the second with its
 * result. */
void program_lock_release(struct program_lock *lock);
void program_lock_released(struct program_lock *lock, enum rfs_err err,
			   int64_t now_ns);

/* Returns true if the struct may be freed. */
bool program_lock_is_unused(const struct program_lock *lock);

#endif
