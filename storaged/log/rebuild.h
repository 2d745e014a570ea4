/* Replaces a state that is wrong although its checksums are right.
 *
 *	DIR/rebuild       the reason; while it exists, the state is not opened
 *	DIR/wrong.mdb     the last state that was given up, for diagnosis
 *	DIR/wrong.reason  its reason
 *
 * The daemon writes the first file and exits. Its next start sets the state
 * aside, deletes the checkpoints and begins with an empty state. raftd then
 * replays its log if that begins at entry 1. Otherwise it asks the peers for a
 * snapshot, so a node without peers waits.
 */
#ifndef RAFTFS_STORAGED_LOG_REBUILD_H
#define RAFTFS_STORAGED_LOG_REBUILD_H

#include "storaged/runtime.h"
#include "storaged/store/snapshot.h"

struct rebuild {
	const struct runtime *rt;
	const char *data_dir; /* DIR is its folder "storaged" */
};

/* Declares the state and all local checkpoints wrong, durably, and stops the
 * daemon as runtime_fail() does. Blocks for two syncs. */
void rebuild_begin(struct rebuild *rebuild, const char *reason);

/* Sets the state aside if rebuild_begin() was called. Call it before the state
 * is opened. After a crash the next call continues. IO, NOSPC (logged). */
RFS_MUST_USE enum rfs_err rebuild_resume(const char *dir,
					 struct snapshots *snapshots);

#endif
