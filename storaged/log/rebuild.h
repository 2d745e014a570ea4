/* Replaces a state that is wrong although its checksums are right.
 *
 *	DIR/rebuild          the reason; while it exists, no state is opened
 *	DIR/wrong.mdb        the last state that was given up, for diagnosis
 *	DIR/wrong.reason     its reason
 *	DIR/wrong.snapshots  its checkpoints, until the new state has caught up
 *
 * The daemon writes the first file and exits. Its next start sets the state
 * and the checkpoints aside and begins with an empty state. raftd then replays
 * its log if that begins at entry 1. Otherwise it asks the peers for a
 * snapshot. A node without peers waits, and its operator can put the
 * checkpoints back. A leader hands over meanwhile, because its storaged is away
 * (raftd/condition.h).
 */
#ifndef RAFTFS_STORAGED_LOG_REBUILD_H
#define RAFTFS_STORAGED_LOG_REBUILD_H

#include "storaged/runtime.h"

struct rebuild {
	const struct runtime *rt;
	const char *data_dir; /* DIR is its folder "storaged" */
	bool is_under_way;
	char reason[160]; /* why the last rebuild began; "" if there was none */
	int64_t began_wall_ns;
};

/* Reads what the files say about the last rebuild. Call it after
 * rebuild_resume(). */
void rebuild_init(struct rebuild *rebuild, const struct runtime *rt,
		  const char *data_dir);

/* Declares the state and all local checkpoints wrong, durably, and stops the
 * daemon as runtime_fail() does. Blocks for two syncs. */
void rebuild_begin(struct rebuild *rebuild, const char *reason);

/* Sets the state aside if rebuild_begin() was called. Call it before the state
 * is opened. After a crash the next call continues. Errors are logged: IO,
 * NOSPC. */
RFS_MUST_USE enum rfs_err rebuild_resume(const char *dir);

/* Call it when the state has caught up. It deletes the checkpoints that were
 * set aside. */
void rebuild_end(struct rebuild *rebuild);

#endif
