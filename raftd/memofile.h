/* The file data_dir/raftd/time, in which raftd saves what it knows of the
 * cluster's time for its next start (struct raft_memo).
 *
 * The file is written in place. It is synced only after the wall clock was
 * stepped. Losing any other update only makes the time after a restart less
 * exact. A missing or damaged file is ignored. The format is:
 *
 *	u32 magic, u32 version, u32 hash of the boot, u32 trust, u32 carried,
 *	u64 epoch, i64 steady, i64 low, i64 high, i64 age, i64 wall lead,
 *	u32 CRC32C
 */
#ifndef RAFTFS_RAFTD_MEMOFILE_H
#define RAFTFS_RAFTD_MEMOFILE_H

#include "common/os/work.h"
#include "raftd/core/raft.h"

struct memofile;

/* Opens or creates the file in dir, and fills in restart->memo and
 * restart->same_boot. If the file fails, the error is logged and no memo is
 * kept. Returns NULL if memory is short. */
struct memofile *memofile_open(const char *dir, struct work_pool *worker,
			       struct raft_restart *restart);

/* Keeps the file up to date; call it after each step of the raft core. The
 * worker thread writes the file when the clock's epoch has changed or the wall
 * clock was stepped. It writes again a second later, and then at intervals that
 * double up to a minute. */
void memofile_follow(struct memofile *file, const struct raft *raft,
		     const struct raft_view *view, int64_t raw_ns);

/* Writes the file once more, and closes it. Call it after the worker thread has
 * ended. Both arguments may be NULL. */
void memofile_close(struct memofile *file, const struct raft *raft);

#endif
