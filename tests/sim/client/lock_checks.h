/* The invariants of sessions and locks, as programs see them.
 *
 *  two holders   no two programs believe, at one instant of true time, that
 *                they have conflicting locks (F16). A program believes it
 *                while its library's lease runs and the file's fence has that
 *                session. No lock is granted in a session that had ended
 *                before the request.
 *  taken-lock    no program believes again in a lock after another has had a
 *                conflicting one (F49)
 *  needless-loss a mount gets back the locks of a file that nobody else has
 *                asked for. Until it loses one, no fence fails a call (F49).
 *  unlock-early  an unlock returns after the program's unsent changes (F51)
 *  lock kept     after a crash, a mount has its locks and their session (P4)
 *  lock test     F_GETLK finds a lock that was held for all of its duration
 *  fenced        changes under exclusive locks take effect in the order of the
 *                grants, also those of a program that has lost its lock (F19),
 *                and those of another file than the locked one (F37)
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

/* Files that are locked as a whole come first. */
enum {
	LOCK_WHOLE_FILES = 2,
	LOCK_RANGE_FILE = 2,
	LOCK_FREE_FILE,
	LOCK_GUARDED_FILE, /* changed under the lock of the first file */
	LOCK_FILES
};

/* The bytes that ranges cover. Whole files use the first. */
#define LOCK_BYTES 2u

#define LOCK_CHANGES_MAX  8192u
#define LOCK_SESSIONS_MAX 1024u

/* The locks that one program believes it has on one file. */
struct lock_claim {
	struct lock_claim *prev, *next;
	const struct library *library;
	uint32_t file;
	uint64_t session; /* of the grant; a mount may have a later one */
	uint64_t version; /* changes with the rest */
	bool has[LOCK_BYTES];
	bool is_taken[LOCK_BYTES];  /* by another program, since the grant */
	uint64_t grant[LOCK_BYTES]; /* exclusive: its number; else 0 */
};

struct lock_change {
	uint32_t file;
	uint32_t byte;
	uint64_t grant; /* 0: not under a lock */
	bool appends;
	bool reported;
	enum rfs_err err;
	uint64_t index; /* of the log, with OK */
	bool seen;
};

struct lock_checks {
	struct world *world;
	uint64_t inos[LOCK_FILES];
	struct lock_claim *claims;
	const struct library *first_asker[LOCK_FILES];
	bool is_contended[LOCK_FILES]; /* it is not the only one */
	bool stalls; /* programs freeze, suspend or cut off their process */
	uint64_t serial;
	struct lock_change changes[LOCK_CHANGES_MAX];
	uint32_t change_count;
	uint64_t sessions[LOCK_SESSIONS_MAX];
	uint32_t session_count;
};

/* The program has got this lock, in this session. */
void lock_checks_granted(struct lock_checks *checks, struct lock_claim *claim,
			 const struct lock *lock, uint64_t session);

/* It is about to ask for this lock, which replaces exclusive ones if it is
 * shared. may_yield: the request may give up what the program has. */
void lock_checks_asks(struct lock_checks *checks, struct lock_claim *claim,
		      const struct lock *lock, bool may_yield);

/* It is about to release everything, or has been killed. */
void lock_checks_dropped(struct lock_checks *checks, struct lock_claim *claim);

/* The version of another program's claim that conflicts with this lock now; 0:
 * there is none. */
uint64_t lock_checks_in_way(const struct lock_checks *checks,
			    const struct lock_claim *claim,
			    const struct lock *lock);

/* Check `lock kept`, right after a crash of the program's mount. */
void lock_checks_survived(const struct lock_checks *checks,
			  const struct lock_claim *claim);

/* The mount has asked for the locks of this file in its next session.
 * has_stray_heir: a dead process of the mount has asked before. */
void lock_checks_reclaimed(struct lock_checks *checks,
			   const struct library *library, uint32_t file,
			   const struct lockcall *call, bool has_stray_heir);

/* Check `two holders` and `taken-lock`. */
void lock_checks_holders(const struct lock_checks *checks);

/* A new change, by its number. */
uint32_t lock_checks_change(struct lock_checks *checks,
			    const struct lock_change *change);

/* A call that appends so many numbers of changes, which must stay until it
 * ends.
 */
struct call *lock_checks_append(const struct lock_checks *checks,
				struct library *library, uint32_t *numbers,
				size_t count);

/* The call of this change has ended. */
void lock_checks_reported(struct lock_checks *checks, uint32_t number,
			  const struct call *call);

/* The whole content of a file, after all calls have ended. */
void lock_checks_content(struct lock_checks *checks, uint32_t file,
			 const ProtobufCBinaryData *content);

void lock_checks_opened(struct lock_checks *checks, uint64_t session);

/* The session that the library uses, if the cluster has ended it; else 0. */
uint64_t lock_checks_ended_session(const struct lock_checks *checks,
				   const struct library *library);

/* The process has no lock, request or doubt on this file. */
void lock_checks_forgotten(const struct lock_checks *checks,
			   const struct library *library, uint32_t file);

/* All processes have ended, longer ago than the session timeout. */
void lock_checks_finish(const struct lock_checks *checks);

#endif
