/* Makes checkpoints of the replicated state cheap. It keeps the changes since
 * the last full copy of the state, the "base". A "frame" has the changes of one
 * transaction, and the "note" says up to which frame they are durable.
 *
 *	base (snapshot.h)   frames (changefile.h)
 *	[#############]     [##][#][###][#][##][#]
 *	                                ^ note     ^ the committed state
 *
 * Each commit appends a frame without a sync. A checkpoint syncs the frames and
 * updates the note. So its cost depends on the amount of change, and it needs
 * no free space.
 *
 * If base and frames do not add up to the present state, there is a "gap". In
 * that case only a new base can be a checkpoint, and the files stay as they are
 * until that base exists (D7).
 *
 * Call these functions only on the event loop's thread, except
 * deltas_sync_run().
 */
#ifndef RAFTFS_STORAGED_DISK_DELTAS_H
#define RAFTFS_STORAGED_DISK_DELTAS_H

#include <stdbool.h>

#include "storaged/disk/changefile.h"
#include "storaged/disk/changeset.h"
#include "storaged/disk/snapshot.h"

struct deltas;

/* `snapshots` is borrowed. Returns NULL if out of memory. */
struct deltas *deltas_new(struct snapshots *snapshots);
void deltas_free(struct deltas *deltas); /* may be NULL */

/* Call it whenever the database `env` or the checkpoint files were replaced. It
 * finds the last full copy of the state (the base) and the last checkpoint. It
 * also finds the position in the change files that matches `env`.
 *
 * Earlier releases wrote no change files. For a database from such a release,
 * the call writes the difference between base and database as the first
 * changes.
 *
 * Blocks. Errors: IO, NOSPC, NOMEM (logged); CORRUPT if the state is damaged.
 */
RFS_MUST_USE enum rfs_err deltas_follow(struct deltas *deltas,
					struct lmdbkv *env);

/* Appends the changes of a transaction that is about to be committed, as one
 * frame. The frame counts only after deltas_committed(). Errors: IO, NOSPC,
 * NOMEM. */
RFS_MUST_USE enum rfs_err deltas_append(struct deltas *deltas,
					const struct changeset *set,
					uint64_t index, struct totals totals);
void deltas_committed(struct deltas *deltas);

/* Preallocates `bytes` at the end of the change file, as far as the disk has
 * room. deltas_split() preallocates the same amount in its new file. */
void deltas_keep_room(struct deltas *deltas, uint64_t bytes);

/* A checkpoint in progress, which makes the committed state durable. It takes
 * three calls: deltas_sync_begin(), _run() and _end(). Only one may run at a
 * time. */
struct deltas_sync {
	int dir_fd;
	int frames_fd;
	int note_fd;
	/* An earlier sync may have failed, so the changes since `from` must be
	 * written again. */
	bool is_in_doubt;
	struct changefile_mark from;
	struct changefile_note note;
	unsigned int copy;
	/* The result. After deltas_sync_begin() it is BUSY, or CORRUPT if the
	 * state is damaged. */
	enum rfs_err err;
};

/* Starts a new change file, so that a full copy of the committed state can
 * replace all earlier files. deltas_sync_begin() must follow at once, unless
 * deltas_have_gap() is true. After an error (IO, NOSPC), nothing has changed.
 */
RFS_MUST_USE enum rfs_err deltas_split(struct deltas *deltas);

/* The three steps of a checkpoint. deltas_have_gap() must be false, and `env`
 * must have no write transaction. deltas_sync_begin() only fills *sync, which
 * stays valid until the next split, checkpoint or restore. deltas_sync_run()
 * blocks, and may run on any thread. Skip it if the pack files of small chunks
 * could not be synced (D1). deltas_sync_end() returns the outcome. */
void deltas_sync_begin(struct deltas *deltas, struct lmdbkv *env,
		       struct deltas_sync *sync);
void deltas_sync_run(struct deltas_sync *sync);
RFS_MUST_USE enum rfs_err deltas_sync_end(struct deltas *deltas,
					  const struct deltas_sync *sync);

/* Call it when a new full copy of the state (the base) is in place. That copy
 * must show the state as it was at the last deltas_split(). */
void deltas_rebased(struct deltas *deltas, const struct snapshot_meta *base);

bool deltas_have_gap(const struct deltas *deltas);

/* These describe the last full copy of the state (the base) and the last
 * checkpoint; the index is 0 if there is none. A checkpoint has no hash, and
 * its `bytes` estimate the size of a full copy at its index. */
const struct snapshot_meta *deltas_base(const struct deltas *deltas);
const struct snapshot_meta *deltas_checkpoint(const struct deltas *deltas);

/* Returns the file system's counters and settings (struct meta, encoded) as of
 * the last checkpoint. The result is empty if they are not known. */
struct bytes deltas_checkpoint_meta(const struct deltas *deltas);

/* Returns the position after the last change that was written. The log index
 * and the sizes in the result describe the committed state. */
const struct changefile_mark *deltas_tail(const struct deltas *deltas);

#endif
