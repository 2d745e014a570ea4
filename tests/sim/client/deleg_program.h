/* A simulated program on a simulated mount. It creates files and directories,
 * reads and changes those of other programs, and calls fsync. It records all
 * that in the history (deleg_history.h). */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_PROGRAM_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_PROGRAM_H

#include "tests/sim/client/deleg_history.h"
#include "tests/sim/client/deleg_mount.h"
#include "tests/sim/client/deleg_quotas.h"

/* The caller sets the first group of fields and zeroes the rest. */
struct deleg_program {
	/* This must be first: the op's callback casts it to the program. */
	struct deleg_op op;
	struct deleg_history *history;
	const struct deleg_quotas *quotas;
	struct deleg_mount *mount;
	/* the inode numbers of the DELEG_DIRS test directories */
	const uint64_t *dirs;
	/* inode number of the directory that the program uses most */
	uint64_t home;
	double stray_chance; /* chance of using another directory */
	double sync_chance;
	int64_t think_ns;
	/* Called when a crash of the mount would be a good test; the callee may
	 * kill the mount soon. */
	void (*crash_soon)(void *ctx);
	void *crash_ctx;
	/* Set it to end the program after a last fsync that succeeds. */
	bool must_stop;
	bool skips_last_sync;

	bool stopped;
	struct deleg_read read;
	struct deleg_change *change;
	uint64_t sync_begun;
	uint32_t audited_count;
};

void deleg_program_start(struct deleg_program *program);

/* An alternative to deleg_program_start(), for the end of a run. The program
 * reads every file and directory of the history once, to learn which changes
 * took effect, and then stops. */
void deleg_program_audit(struct deleg_program *program);

/* Makes a program that has stopped unmount its mount. program->stopped is set
 * again when the unmount has ended. */
void deleg_program_unmount(struct deleg_program *program);

#endif
