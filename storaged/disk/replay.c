/* Applies frames to a copy of their base. */
#include "storaged/disk/replay.h"

#include <inttypes.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/units.h"
#include "storaged/disk/changefile.h"
#include "storaged/disk/changeset.h"

/* Of records. Each may dirty a page, which stays in memory until the commit. */
#define TRANSACTION_BYTES (256 * KIB)
#define ROOM_BYTES	  (1024 * MIB) /* of the map, for one transaction */

struct replay {
	struct lmdbkv *env;
	struct kv txn;
	size_t txn_bytes; /* 0: no transaction is open */
	uint64_t end_index;
	enum rfs_err failed; /* in the copy, not in the frames */
};

static enum rfs_err noted_index(struct snapshots *snapshots,
				uint64_t base_index, uint64_t *index)
{
	struct changefile_note note;
	unsigned int copy;
	const enum rfs_err err = changefile_load_note(
		snapshots_dir_fd(snapshots), base_index, &note, &copy);

	*index = err == RFS_ERR_OK ? note.mark.index : base_index;
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

uint64_t replay_newest_index(struct snapshots *snapshots)
{
	struct snapshot_meta base;
	uint64_t index;

	if (snapshots_newest(snapshots, &base) != RFS_ERR_OK)
		base.index = 0;
	(void)noted_index(snapshots, base.index, &index);
	return index;
}

static enum rfs_err apply_records(struct replay *replay, struct bytes records,
				  bool is_last)
{
	enum rfs_err err = RFS_ERR_OK;

	if (replay->txn_bytes == 0)
		err = lmdbkv_make_room(replay->env, ROOM_BYTES);
	if (replay->txn_bytes == 0 && err == RFS_ERR_OK)
		err = lmdbkv_begin_write(replay->env, &replay->txn);
	if (err != RFS_ERR_OK)
		return err;
	replay->txn_bytes += records.bytes;
	err = changeset_apply(records, &replay->txn);
	if (err != RFS_ERR_OK ||
	    (replay->txn_bytes < TRANSACTION_BYTES && !is_last))
		return err;
	replay->txn_bytes = 0;
	return lmdbkv_commit(replay->env, &replay->txn);
}

static enum rfs_err apply_frame(void *ctx, const struct changefile_frame *frame)
{
	struct replay *replay = ctx;

	replay->failed = apply_records(replay, frame->records,
				       frame->to.index == replay->end_index);
	return replay->failed;
}

/* CORRUPT: the frames are damaged or unreadable. */
static enum rfs_err apply_frames(struct snapshots *snapshots, const char *path,
				 uint64_t from, uint64_t to)
{
	struct changefile_mark at = changefile_start(from, 0);
	struct replay replay = {.end_index = to};
	enum rfs_err err = lmdbkv_open(path, 2 * ROOM_BYTES, &replay.env);

	if (err != RFS_ERR_OK)
		return err;
	err = changefile_walk(snapshots_dir_fd(snapshots), &at, to, apply_frame,
			      &replay);
	if (replay.txn_bytes > 0)
		lmdbkv_abort(replay.env, &replay.txn);
	/* The log no longer has these entries. Peers outvote the result (E6),
	 * and a node without peers has no better state. */
	if (err == RFS_ERR_OK &&
	    !totals_equal(at.totals, lmdbkv_totals(replay.env)))
		log_error("checkpoint: entries up to %" PRIu64
			  " were applied to a damaged state; if this is the "
			  "only node, compare its files with a backup",
			  to);
	lmdbkv_close(replay.env);
	if (err != RFS_ERR_OK)
		log_warn("checkpoint: changes after entry %" PRIu64 ": %s",
			 at.index, rfs_err_text(err));
	return err == RFS_ERR_IO && !replay.failed ? RFS_ERR_CORRUPT : err;
}

static enum rfs_err copy_base(struct snapshots *snapshots, const char *path,
			      uint64_t *index)
{
	struct snapshot_meta base = {.index = 0};

	unlink(path);
	const enum rfs_err err = snapshots_restore(snapshots, path, &base);

	*index = base.index;
	return err;
}

enum rfs_err replay_checkpoint(struct snapshots *snapshots, const char *path,
			       uint64_t *index)
{
	uint64_t base_index;
	const enum rfs_err copied = copy_base(snapshots, path, &base_index);

	if (copied != RFS_ERR_OK && copied != RFS_ERR_NOENT)
		return copied;
	enum rfs_err err = noted_index(snapshots, base_index, index);

	if (err == RFS_ERR_OK && *index == base_index)
		return copied;
	if (err == RFS_ERR_OK)
		err = apply_frames(snapshots, path, base_index, *index);
	if (err == RFS_ERR_CORRUPT)
		return copy_base(snapshots, path, index);
	if (err != RFS_ERR_OK)
		unlink(path);
	return err;
}

static enum rfs_err go_on(void *stop, const struct changefile_frame *frame)
{
	(void)frame;
	return stop && atomic_load((atomic_bool *)stop) ? RFS_ERR_BUSY
							: RFS_ERR_OK;
}

enum rfs_err replay_verify(struct snapshots *snapshots,
			   const struct snapshot_meta *base, uint64_t index,
			   const atomic_bool *stop)
{
	struct changefile_mark at = changefile_start(base->index, 0);
	enum rfs_err err = base->index > 0
				   ? snapshots_verify(snapshots, base, stop)
				   : RFS_ERR_OK;

	if (err == RFS_ERR_OK)
		err = changefile_walk(snapshots_dir_fd(snapshots), &at, index,
				      go_on, (void *)stop);
	return err == RFS_ERR_OK && replay_newest_index(snapshots) < index
		       ? RFS_ERR_CORRUPT
		       : err;
}
