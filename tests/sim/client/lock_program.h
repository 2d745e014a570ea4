/* Threads of simulated programs that lock files and change them.
 *
 * A locker takes a lock, does a few things under it, and releases it. It goes
 * on changing the file when its lock is lost, like a real program that cannot
 * know of the loss. A writer appends to the file that nobody locks.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LOCK_PROGRAM_H
#define RAFTFS_TESTS_SIM_CLIENT_LOCK_PROGRAM_H

#include "client/mount/core/holders.h"
#include "tests/sim/client/lock_mount.h"

extern const char *const lock_program_file_names[LOCK_FILES];

struct lock_program {
	/* The caller sets this first group of fields before
	 * lock_program_start(). */
	struct lock_checks *checks;
	struct library *library;
	/* The mount that the program uses; NULL for a program that calls
	 * raftfs_lock() itself. */
	struct lock_mount *mount;
	bool only_writes;
	uint64_t owner;
	uint32_t home_file; /* the file that it prefers */
	bool stays_home;
	int64_t think_ns;

	bool stopping; /* Set it to end the program after its present work. */
	bool stopped;
	bool busy; /* it is working on claim.file */

	struct lock_claim claim;
	bool must_release;
	uint32_t steps_left;
	struct lock wanted;
	/* The result of lock_checks_in_way() when this program's F_GETLK began.
	 * It identifies the conflicting locks that another program held then,
	 * and is 0 if there were none. */
	uint64_t in_way;
	/* The library's session if the cluster had already ended it when a lock
	 * request began; otherwise 0. */
	uint64_t ended_session;
	struct applock applock;
	struct lock_mount_request *request;
	uint64_t alarm;
	uint32_t change;
	bool is_writing; /* it waits for `change` to end */
	/* The session of the lock that `change` relies on. The cluster refuses
	 * the change if that session has ended. */
	uint64_t fence;
	/* True if the mount has accepted the change with the number `deferred`,
	 * to send it later. */
	bool has_deferred;
	uint32_t deferred;
	struct saved_call receipt;

	struct holders *holders; /* NULL before its first lock on a mount */
	struct holder *holder;
	uint64_t handle; /* its open handle of LOCK_GUARDED_FILE */
};

void lock_program_start(struct lock_program *program);

/* Tells the program that its mount continues in a new session. lost_files has a
 * bit for each file whose locks are lost. */
void lock_program_move(struct lock_program *program, uint64_t session,
		       uint32_t lost_files);

/* Tells the program that its mount has crashed and restarted. The kernel then
 * repeats a write that has no answer. */
void lock_program_resume(struct lock_program *program);

#endif
