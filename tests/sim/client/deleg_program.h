/* A program on a simulated mount: it makes objects, looks at those of others,
 * changes them, and syncs. It records all that in the history. */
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
	const uint64_t *dirs; /* DELEG_DIRS inodes */
	uint64_t home;	      /* the directory that it uses most */
	double stray_chance;  /* chance of using another directory */
	double sync_chance;
	int64_t think_ns;
	/* Called at a good moment to kill the mount. */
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

/* An alternative to deleg_program_start(): read each object for the last time,
 * and stop. */
void deleg_program_audit(struct deleg_program *program);

/* Call it after the program has stopped. The program unmounts its mount, and
 * stops again. */
void deleg_program_unmount(struct deleg_program *program);

#endif
