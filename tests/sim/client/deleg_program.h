/* A program on a simulated mount: it makes objects, looks at those of others,
 * changes them, and syncs. It records all that in the history. */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_PROGRAM_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_PROGRAM_H

#include "tests/sim/client/deleg_history.h"
#include "tests/sim/client/deleg_mount.h"
#include "tests/sim/client/deleg_quotas.h"

/* The caller sets the first group and zeroes the rest. */
struct deleg_program {
	struct deleg_op op; /* first: its callback finds the program by it */
	struct deleg_history *history;
	const struct deleg_quotas *quotas;
	struct deleg_mount *mount;
	const uint64_t *dirs; /* DELEG_DIRS inodes */
	uint64_t home;	      /* one of them */
	double stray_chance;  /* of going to another one */
	double sync_chance;
	int64_t think_ns;
	void (*crash_soon)(void *ctx); /* a good moment to kill the mount */
	void *crash_ctx;
	bool must_stop; /* after a last fsync that succeeds */
	bool skips_last_sync;

	bool stopped;
	struct deleg_read read;
	struct deleg_change *change;
	uint64_t sync_begun;
	uint32_t audited_count;
};

void deleg_program_start(struct deleg_program *program);

/* Instead: read each object for the last time, and stop. */
void deleg_program_audit(struct deleg_program *program);

/* After it has stopped: unmount its mount, and stop again. */
void deleg_program_unmount(struct deleg_program *program);

#endif
