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
	/* Set before lock_program_start(). */
	struct lock_checks *checks;
	struct library *library;
	/* NULL for a program that calls raftfs_lock() itself. */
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
	/* The result of lock_checks_in_way() when a lock test began. */
	uint64_t in_way;
	/* The result of lock_checks_ended_session() when a lock request
	 * began. */
	uint64_t ended_session;
	struct applock applock;
	struct lock_mount_request *request;
	uint64_t alarm;
	uint32_t change;
	bool is_writing;   /* it waits for `change` to end */
	uint64_t fence;	   /* the lock session that `change` is bound to */
	bool has_deferred; /* its mount has accepted the change `deferred` */
	uint32_t deferred;
	struct saved_call receipt;

	struct holders *holders; /* NULL before its first lock on a mount */
	struct holder *holder;
	uint64_t handle; /* its open handle of LOCK_GUARDED_FILE */
};

void lock_program_start(struct lock_program *program);

/* The program's mount continues in this session, without the locks of
 * lost_files. */
void lock_program_move(struct lock_program *program, uint64_t session,
		       uint32_t lost_files);

/* The program's mount has crashed. The kernel repeats a write that has no
 * answer. */
void lock_program_resume(struct lock_program *program);

#endif
