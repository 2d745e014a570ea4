/* Replaces a state that is wrong although its checksums are right.
 *
 *	DIR/rebuild          the reason; while it exists, no state is opened
 *	DIR/wrong.mdb        the last state that was given up, for diagnosis
 *	DIR/wrong.reason     its reason
 *	DIR/wrong.snapshots  its checkpoints, until the new state has caught up
 *
 * storaged writes DIR/rebuild and exits. Its next start moves the state and the
 * checkpoints away, and begins with an empty state. raftd then replays its log
 * if that begins at entry 1. Otherwise it asks the peers for a snapshot. A node
 * without peers waits, and its operator can put the checkpoints back. If this
 * node leads, raftd transfers the leadership meanwhile, because its storaged is
 * absent (raftd/condition.h).
 */
#ifndef RAFTFS_STORAGED_LOG_REBUILD_H
#define RAFTFS_STORAGED_LOG_REBUILD_H

#include "storaged/runtime.h"

struct rebuild {
	const struct runtime *rt;
	/* The files of a rebuild are in data_dir/storaged. */
	const char *data_dir;
	bool is_under_way;
	char reason[160]; /* why the last rebuild began; "" if there was none */
	int64_t began_wall_ns;
};

/* Initializes *rebuild, and reads the reason and time of the last rebuild from
 * the disk. Call it after rebuild_resume(). */
void rebuild_init(struct rebuild *rebuild, const struct runtime *rt,
		  const char *data_dir);

/* Declares the state and all local checkpoints wrong, durably, and stops the
 * daemon as runtime_fail() does. Blocks for two syncs. */
void rebuild_begin(struct rebuild *rebuild, const char *reason);

/* Sets the state aside if rebuild_begin() was called. Call it before the state
 * is opened. After a crash the next call continues. Errors are logged: IO,
 * NOSPC. */
RFS_MUST_USE enum rfs_err rebuild_resume(const char *dir);

/* Call it when the rebuilt state has caught up with the log. It deletes the
 * wrong state's checkpoints, which rebuild_resume() moved away. */
void rebuild_end(struct rebuild *rebuild);

#endif
