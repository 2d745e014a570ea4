/* Restores or verifies the state of a checkpoint.
 *
 * A checkpoint consists of a full snapshot (the base) and of files with the
 * later changes. A note on disk says up to which log index those changes are
 * durable (deltas.h). Calls block; any thread.
 */
#ifndef RAFTFS_STORAGED_DISK_REPLAY_H
#define RAFTFS_STORAGED_DISK_REPLAY_H

#include "storaged/disk/snapshot.h"

/* Returns the log index of the newest checkpoint, or 0 if there is none. It
 * looks only at file names and at the notes that say how far the changes are
 * durable; it verifies no content. */
uint64_t replay_newest_index(struct snapshots *snapshots);

/* Writes the state of the newest checkpoint to `path`, without a sync, and sets
 * *index to its log index. A checkpoint is a snapshot plus later changes; if
 * the changes are damaged, only the snapshot's state is written. Returns NOENT,
 * and leaves no file, if there is no sound snapshot. Other errors: IO, NOSPC,
 * NOMEM. Errors are logged. */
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
