/* The invariants of sessions and locks, as programs see them.
 *
 *  two holders   no two programs believe, at one instant of true time, that
 *                they have conflicting locks (F16, F53). A program believes it
 *                while its library's lease runs and the file's fence has that
 *                session. No lock is granted in a session that had ended
 *                before the request.
 *  taken-lock    no program believes again in a lock after another has had a
 *                conflicting one (F49)
 *  needless-loss a mount gets back the locks of a file that nobody else has
 *                asked for. Until it loses one, no fence fails a call (F49).
 *                A lost lock stops no process outside of its job (F37).
 *  unlock-early  an unlock returns after the program's unsent changes (F51)
 *  lock kept     after a crash, a mount has its locks and their session (P4)
 *  lock test     F_GETLK finds a lock that was held for all of its duration
 *  fenced        changes under exclusive locks take effect in the order of the
 *                grants, also those of a program that has lost its lock (F19),
 *                and those of another file than the locked one, by the holder
 *                or its child, through any descriptor or by a name (F37)
 *  exactly once  no change takes effect twice
 *  outcome       OK means that it took effect. Any error but UNKNOWN means
 *                that it never does. No lock is refused without a cause.
 *  kept idle     a mount plans to return a delegation soon after a release,
 *                unless it has tried that already (F31)
 *  left behind   a session has nothing on a file that its process has
 *                forgotten (F20). In the end there is no lock and no session.
 *
 * A change appends its number to a file, so the files show what took effect.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LOCK_CHECKS_H
#define RAFTFS_TESTS_SIM_CLIENT_LOCK_CHECKS_H

#include "tests/sim/client/library.h"

/* Indexes of the files. The first LOCK_WHOLE_FILES are locked as a whole. */
enum {
	LOCK_WHOLE_FILES = 2,
	LOCK_RANGE_FILE = 2,
	LOCK_FREE_FILE,
	LOCK_GUARDED_FILE, /* changed under the lock of the first file */
	LOCK_FILES
};

/* The number of bytes that range locks can cover. A lock of a whole file counts
 * as byte 0. */
#define LOCK_BYTES 2u

#define LOCK_CHANGES_MAX  8192u
#define LOCK_SESSIONS_MAX 1024u

/* The locks that one program believes it has on one file. */
struct lock_claim {
	struct lock_claim *prev, *next;
	const struct library *library;
	uint32_t file;
	/* The session in which the locks were granted. A mount may have a later
	 * session by now. */
	uint64_t session;
	uint64_t version; /* A new serial number whenever the claim changes. */
	bool has[LOCK_BYTES];
	/* True if another program has had a conflicting lock since the
	 * grant. */
	bool is_taken[LOCK_BYTES];
	/* For each byte with an exclusive lock, the serial number of that
	 * grant; otherwise 0. */
	uint64_t grant[LOCK_BYTES];
};

struct lock_change {
	uint32_t file;
	uint32_t byte;
	/* The serial number of the lock grant under which this change was made;
	 * 0 if it was made without a lock. */
	uint64_t grant;
	bool appends;
	bool reported;
	enum rfs_err err;
	uint64_t index; /* its log index, if err is OK */
	bool seen;
};

struct lock_checks {
	struct world *world;
	uint64_t inos[LOCK_FILES];
	struct lock_claim *claims;
	const struct library *first_asker[LOCK_FILES];
	/* True if another process than first_asker has asked for a lock of the
	 * file. */
	bool is_contended[LOCK_FILES];
	/* True if programs may freeze or suspend their process, or cut it off
	 * from the network. */
	bool stalls;
	double exclusive_chance; /* of each lock that a program draws */
	uint64_t serial;
	struct lock_change changes[LOCK_CHANGES_MAX];
	uint32_t change_count;
	uint64_t sessions[LOCK_SESSIONS_MAX];
	uint32_t session_count;
};

/* Records that the program with this claim was granted `lock` in `session`. */
void lock_checks_granted(struct lock_checks *checks, struct lock_claim *claim,
			 const struct lock *lock, uint64_t session);

/* Call it before the program asks for `lock`. A request for a shared lock gives
 * up the program's exclusive locks on those bytes. may_yield is true if the
 * request may release the program's present locks. */
void lock_checks_asks(struct lock_checks *checks, struct lock_claim *claim,
		      const struct lock *lock, bool may_yield);

/* Call it before the program releases all its locks, and when it is killed. */
void lock_checks_dropped(struct lock_checks *checks, struct lock_claim *claim);

/* Looks for another program that now holds a lock which conflicts with `lock`.
 * Returns the `version` of that program's struct lock_claim, or 0 if there is
 * no such program. */
uint64_t lock_checks_in_way(const struct lock_checks *checks,
			    const struct lock_claim *claim,
			    const struct lock *lock);

/* Checks that a mount still has the program's locks and their session, right
 * after the mount has crashed (the invariant `lock kept`). */
void lock_checks_survived(const struct lock_checks *checks,
			  const struct lock_claim *claim);

/* Call it when the mount has tried to get this file's locks back in a new
 * session. If the cluster refused, the function checks that the refusal had a
 * cause. Set has_stray_heir if an earlier process of the mount had asked for
 * the locks in yet another session, and then crashed. That counts as a cause.
 */
void lock_checks_reclaimed(struct lock_checks *checks,
			   const struct library *library, uint32_t file,
			   const struct lockcall *call, bool has_stray_heir);

/* Checks that no two programs believe that they hold conflicting locks (`two
 * holders`). Also checks that no program relies again on a lock that another
 * has had meanwhile (`taken-lock`). */
void lock_checks_holders(const struct lock_checks *checks);

/* Record a new change, and return its number. */
uint32_t lock_checks_change(struct lock_checks *checks,
			    const struct lock_change *change);

/* Returns a call that appends `count` change numbers to a test file, so that
 * the file shows which changes took effect. `numbers` must stay valid until the
 * call ends. */
struct call *lock_checks_append(const struct lock_checks *checks,
				struct library *library, uint32_t *numbers,
				size_t count);

/* Records the outcome of the change with this number, whose call has ended. */
void lock_checks_reported(struct lock_checks *checks, uint32_t number,
			  const struct call *call);

/* Check the whole content of a file, after all calls have ended. */
void lock_checks_content(struct lock_checks *checks, uint32_t file,
			 const ProtobufCBinaryData *content);

void lock_checks_opened(struct lock_checks *checks, uint64_t session);

/* Returns the library's session if the cluster has ended it, otherwise 0. */
uint64_t lock_checks_ended_session(const struct lock_checks *checks,
				   const struct library *library);

/* Checks that the process's session has nothing left on this file in the
 * cluster (`left behind`). Call it when the process has no lock on the file, no
 * lock request, and no request with an unknown outcome. */
void lock_checks_forgotten(const struct lock_checks *checks,
			   const struct library *library, uint32_t file);

/* Checks that no lock and no session is left. Call it when all processes have
 * ended, longer ago than the session timeout. */
void lock_checks_finish(const struct lock_checks *checks);

#endif
