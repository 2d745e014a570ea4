/* Reads a checkpoint back: its base, and the changes up to its note.
 *
 * Calls block; any thread.
 */
#ifndef RAFTFS_STORAGED_DISK_REPLAY_H
#define RAFTFS_STORAGED_DISK_REPLAY_H

#include "storaged/disk/snapshot.h"

/* Returns the index of the newest checkpoint, by file names and notes alone, or
 * 0 if there is no checkpoint. */
uint64_t replay_newest_index(struct snapshots *snapshots);

/* Writes the state of the newest checkpoint to `path`, without a sync. If the
 * checkpoint's changes are damaged, it writes the state of the base. Returns
 * NOENT, and leaves no file, if there is no sound base. Other errors: IO,
 * NOSPC, NOMEM. Errors are logged. */
RFS_MUST_USE enum rfs_err replay_checkpoint(struct snapshots *snapshots,
					    const char *path, uint64_t *index);

/* Reads the checkpoint at `index`, or a later checkpoint, from the disk and
 * checks it. CORRUPT, IO and NOENT mean that it is damaged. Other errors: BUSY
 * once *stop is set (`stop` may be NULL); NOMEM. */
RFS_MUST_USE enum rfs_err replay_verify(struct snapshots *snapshots,
					const struct snapshot_meta *base,
					uint64_t index,
					const atomic_bool *stop);

#endif
