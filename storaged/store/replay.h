/* Reads a checkpoint back: its base, and the changes up to its note.
 *
 * Calls block; any thread.
 */
#ifndef RAFTFS_STORAGED_STORE_REPLAY_H
#define RAFTFS_STORAGED_STORE_REPLAY_H

#include "storaged/store/snapshot.h"

/* The index of the newest checkpoint, by names and notes alone; 0: none. */
uint64_t replay_newest_index(struct snapshots *snapshots);

/* Writes the state of the newest checkpoint to path, without a sync. If its
 * changes are damaged, that is the state of the base. NOENT: there is no sound
 * base either, and no file. IO, NOSPC, NOMEM. Logged. */
RFS_MUST_USE enum rfs_err replay_checkpoint(struct snapshots *snapshots,
					    const char *path, uint64_t *index);

/* Reads the checkpoint at that index, or a later one, from the disk and checks
 * it. CORRUPT, IO, NOENT: it is damaged. BUSY: *stop was set; stop may be
 * NULL. NOMEM. */
RFS_MUST_USE enum rfs_err replay_verify(struct snapshots *snapshots,
					const struct snapshot_meta *base,
					uint64_t index,
					const atomic_bool *stop);

#endif
