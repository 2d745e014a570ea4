/* Keeps the changes of the state since its base, and turns them into
 * checkpoints.
 *
 *	base (snapshot.h)   frames (changefile.h)
 *	[#############]     [##][#][###][#][##][#]
 *	                                ^ note     ^ the committed state
 *
 * Each commit appends a frame without a sync. A checkpoint syncs the frames and
 * moves the note. So its cost follows the change, and it needs no free space.
 *
 * If the frames do not lead to the state, there is a gap. In that case only a
 * new base can be a checkpoint, and the files stay as they are until that base
 * exists (D7).
 *
 * The loop's thread only, except deltas_sync_run().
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

/* Finds base and checkpoint, and the frame at which the state in env stands. If
 * an earlier release wrote that state, its difference from the base becomes the
 * first frames. Call it whenever the state or the files were replaced. Blocks.
 * Errors: IO, NOSPC, NOMEM (logged); CORRUPT if the state is damaged. */
RFS_MUST_USE enum rfs_err deltas_follow(struct deltas *deltas,
					struct lmdbkv *env);

/* Writes the frame of a transaction that is about to be committed. The frame
 * counts only after deltas_committed(). Errors: IO, NOSPC, NOMEM. */
RFS_MUST_USE enum rfs_err deltas_append(struct deltas *deltas,
					const struct changeset *set,
					uint64_t index, struct totals totals);
void deltas_committed(struct deltas *deltas);

/* Allocates `bytes` after the last frame, as far as the disk has room.
 * deltas_split() allocates the same amount in its new file. */
void deltas_keep_room(struct deltas *deltas, uint64_t bytes);

/* A checkpoint of the committed state in three steps; one at a time. */
struct deltas_sync {
	int dir_fd;
	int frames_fd;
	int note_fd;
	bool is_in_doubt; /* the frames since `from` must be written again */
	struct changefile_mark from;
	struct changefile_note note;
	unsigned int copy;
	/* The result. After deltas_sync_begin() it is BUSY, or CORRUPT if the
	 * state is damaged. */
	enum rfs_err err;
};

/* Later frames go into a new file, so that a base of the committed state can
 * replace all earlier ones. Unless there is a gap, deltas_sync_begin() must
 * follow at once. After an error (IO, NOSPC), nothing has changed. */
RFS_MUST_USE enum rfs_err deltas_split(struct deltas *deltas);

/* There must be no gap, and `env` must have no write transaction.
 * deltas_sync_begin() changes nothing; *sync stays valid until the next split,
 * checkpoint or restore. deltas_sync_run() blocks, and may run on any thread.
 * Skip it if the packs could not be synced (D1). deltas_sync_end() returns the
 * outcome. */
void deltas_sync_begin(struct deltas *deltas, struct lmdbkv *env,
		       struct deltas_sync *sync);
void deltas_sync_run(struct deltas_sync *sync);
RFS_MUST_USE enum rfs_err deltas_sync_end(struct deltas *deltas,
					  const struct deltas_sync *sync);

/* Call it when the base of the last split is published. */
void deltas_rebased(struct deltas *deltas, const struct snapshot_meta *base);

bool deltas_have_gap(const struct deltas *deltas);

/* These return the base and the last checkpoint, with index 0 if there is none.
 * A checkpoint has no hash, and its `bytes` estimate the size of a base at its
 * index. */
const struct snapshot_meta *deltas_base(const struct deltas *deltas);
const struct snapshot_meta *deltas_checkpoint(const struct deltas *deltas);

/* Returns the meta record of the last checkpoint; empty if it is not known. */
struct bytes deltas_checkpoint_meta(const struct deltas *deltas);

/* Returns the mark after the last frame, which describes the committed
 * state. */
const struct changefile_mark *deltas_tail(const struct deltas *deltas);

#endif
