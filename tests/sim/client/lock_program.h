/* Threads of simulated programs that lock files and change them.
 *
 * A locker takes a lock, does a few things under it, and releases it. It goes
 * on changing the file when its lock is lost, as a program that cannot know. A
 * writer appends to the file that nobody locks.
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
	struct lock_mount *mount; /* NULL: it calls raftfs_lock() */
	bool only_writes;
	uint64_t owner;
	uint32_t home_file; /* it prefers this one */
	bool stays_home;
	int64_t think_ns;

	bool stopping; /* set: end after the present work */
	bool stopped;
	bool busy; /* with claim.file */

	struct lock_claim claim;
	bool must_release;
	uint32_t steps_left;
	struct lock wanted;
	uint64_t in_way;	/* when a test began */
	uint64_t ended_session; /* when a request began */
	struct applock applock;
	struct lock_mount_request *request;
	uint64_t alarm;
	uint32_t change;
	bool is_writing;   /* it waits for that change */
	uint64_t fence;	   /* of that change */
	bool has_deferred; /* its mount has accepted the change `deferred` */
	uint32_t deferred;
	struct saved_call receipt;

	struct holders *holders; /* NULL before its first lock on a mount */
	struct holder *holder;
	uint64_t handle; /* of LOCK_GUARDED_FILE */
};

void lock_program_start(struct lock_program *program);

/* Its mount goes on in this session, without the locks of lost_files. */
void lock_program_move(struct lock_program *program, uint64_t session,
		       uint32_t lost_files);

/* Its mount has crashed. The kernel repeats a write that has no answer. */
void lock_program_resume(struct lock_program *program);

#endif
