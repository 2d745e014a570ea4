/* Appends frames, and tracks how far they are durable. */
#include "storaged/disk/deltas.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/os/sectors.h"
#include "storaged/core/query.h"
#include "storaged/core/record/meta.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/migrate.h"

struct deltas {
	struct snapshots *snapshots;
	int dir_fd;
	int fd;	       /* of the tail; -1: no frames are written */
	int before_fd; /* of the file before a split, until its sync ends */
	bool has_gap;
	/* A failed sync, also one of an earlier process, may have left frames
	 * after the note readable but unwritten (D2). */
	bool is_in_doubt;
	unsigned int copy; /* of the note: the one to write first */

	struct snapshot_meta base;
	struct snapshot_meta checkpoint;
	struct changefile_note note;
	struct changefile_mark split;
	struct changefile_mark tail;
	struct changefile_mark appended;
	uint64_t room_bytes;
	uint64_t room_end;
};

static void close_file(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

struct deltas *deltas_new(struct snapshots *snapshots)
{
	struct deltas *deltas = malloc(sizeof(*deltas));

	if (deltas)
		*deltas = (struct deltas){.snapshots = snapshots,
					  .dir_fd = snapshots_dir_fd(snapshots),
					  .fd = -1,
					  .before_fd = -1};
	return deltas;
}

void deltas_free(struct deltas *deltas)
{
	if (!deltas)
		return;
	close_file(&deltas->fd);
	close_file(&deltas->before_fd);
	free(deltas);
}

static void open_gap(struct deltas *deltas)
{
	close_file(&deltas->fd);
	deltas->has_gap = true;
}

static void stand_on_base(struct deltas *deltas)
{
	deltas->checkpoint = deltas->base;
	deltas->note.mark =
		changefile_start(deltas->base.index, deltas->base.bytes);
	deltas->note.meta_bytes = 0;
}

static bool has_other_meta(const struct changefile_note *note)
{
	struct meta meta;

	return meta_decode((struct bytes){note->meta, note->meta_bytes},
			   &meta) == RFS_ERR_OK &&
	       meta.applied_index != note->mark.index;
}

/* CORRUPT: the state is damaged, or a lost write has left an old record. */
static enum rfs_err copy_meta(struct lmdbkv *env, struct changefile_note *note)
{
	struct bytes image;
	struct kv kv;
	enum rfs_err err = lmdbkv_begin_read(env, &kv);

	if (err != RFS_ERR_OK)
		return err;
	err = meta_image(&kv, &image);
	if (err == RFS_ERR_OK) {
		CHECK(image.bytes <= sizeof(note->meta));
		memcpy(note->meta, image.data, image.bytes);
		note->meta_bytes = (uint32_t)image.bytes;
	}
	lmdbkv_end_read(env, &kv);
	if (err != RFS_ERR_OK || !has_other_meta(note))
		return err;
	log_error("checkpoint: the state is not at entry %" PRIu64,
		  note->mark.index);
	return RFS_ERR_CORRUPT;
}

static enum rfs_err take_note(struct deltas *deltas,
			      const struct changefile_note *note)
{
	struct meta meta;
	const enum rfs_err err = meta_decode(
		(struct bytes){note->meta, note->meta_bytes}, &meta);

	if (err != RFS_ERR_OK)
		return err;
	CHECK(meta.applied_index == note->mark.index);
	deltas->note = *note;
	deltas->checkpoint =
		(struct snapshot_meta){.index = meta.applied_index,
				       .term = meta.term,
				       .epoch = meta.epoch,
				       .ts_ns = meta.ts_ns,
				       .bytes = note->mark.live_bytes};
	return RFS_ERR_OK;
}

/* --- appending --- */

static uint64_t add_signed(uint64_t bytes, int64_t change)
{
	return (uint64_t)MAX((int64_t)bytes + change, 0);
}

enum rfs_err deltas_append(struct deltas *deltas, const struct changeset *set,
			   uint64_t index, struct totals totals)
{
	struct changefile_mark *next = &deltas->appended;

	*next = deltas->tail;
	if (set->is_incomplete)
		return RFS_ERR_NOMEM;
	if (set->bytes == 0)
		return RFS_ERR_OK;
	next->index = index;
	next->totals = totals;
	next->live_bytes = add_signed(next->live_bytes, set->grown_bytes);
	next->dead_bytes += set->dead_bytes + CHANGEFILE_FRAME_HEAD_BYTES;
	if (deltas->fd < 0)
		return RFS_ERR_OK;
	return changefile_write(deltas->fd, &deltas->tail,
				(struct bytes){set->records, set->bytes}, next);
}

void deltas_committed(struct deltas *deltas)
{
	deltas->tail = deltas->appended;
}

void deltas_keep_room(struct deltas *deltas, uint64_t bytes)
{
	deltas->room_bytes = bytes;
	if (deltas->fd >= 0)
		disk_keep_room(deltas->fd, deltas->tail.offset, bytes,
			       &deltas->room_end);
}

/* --- opening --- */

/* An earlier process may have died before its note was synced. An earlier
 * release may have noted an old meta record; the frames have the right one. */
static enum rfs_err load_checkpoint(struct deltas *deltas, struct lmdbkv *env)
{
	enum rfs_err err = snapshots_newest(deltas->snapshots, &deltas->base);
	struct changefile_note note;
	int fd = -1;

	if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
		return err;
	stand_on_base(deltas);
	err = changefile_load_note(deltas->dir_fd, deltas->base.index, &note,
				   &deltas->copy);
	if (err == RFS_ERR_NOENT)
		return RFS_ERR_OK;
	if (err == RFS_ERR_OK && has_other_meta(&note))
		err = copy_meta(env, &note);
	if (err == RFS_ERR_OK)
		err = changefile_open(deltas->dir_fd, note.mark.file, 0, &fd);
	if (err == RFS_ERR_OK)
		err = changefile_save_note(fd, &note, &deltas->copy);
	close_file(&fd);
	return err ? err : take_note(deltas, &note);
}

static bool finds_tail(struct deltas *deltas, uint64_t index,
		       struct totals totals)
{
	struct changefile_mark at = deltas->note.mark;

	if (changefile_walk(deltas->dir_fd, &at, index, NULL, NULL) !=
		    RFS_ERR_OK ||
	    (at.totals.records > 0 && !totals_equal(at.totals, totals)))
		return false;
	deltas->tail = at;
	return true;
}

/* Later files are those of a split whose checkpoint did not happen. */
static enum rfs_err open_tail(struct deltas *deltas)
{
	changefile_keep(deltas->dir_fd, deltas->base.index, deltas->tail.file);
	deltas->room_end = 0;
	return changefile_open(deltas->dir_fd, deltas->tail.file, O_CREAT,
			       &deltas->fd);
}

/* Without room the parts are still counted: they give the size of a base. */
static enum rfs_err append_part(void *ctx, const struct changeset *set,
				uint64_t index, struct totals totals)
{
	struct deltas *deltas = ctx;
	const enum rfs_err err = deltas_append(deltas, set, index, totals);

	if (err == RFS_ERR_NOSPC)
		close_file(&deltas->fd);
	else if (err != RFS_ERR_OK)
		return err;
	deltas_committed(deltas);
	return RFS_ERR_OK;
}

/* A new base would do as well, but a full disk has no room for it. */
static enum rfs_err append_difference(struct deltas *deltas, struct lmdbkv *env)
{
	struct lmdbkv *base = NULL;

	if (deltas->base.index > 0 &&
	    snapshots_open_checked(deltas->snapshots, &deltas->base, &base) !=
		    RFS_ERR_OK)
		return RFS_ERR_NOENT;
	enum rfs_err err = open_tail(deltas);

	if (err == RFS_ERR_OK || err == RFS_ERR_NOSPC)
		err = migrate_difference(base, env, append_part, deltas);
	if (err == RFS_ERR_OK && deltas->fd < 0)
		err = RFS_ERR_NOSPC;
	lmdbkv_close(base);
	if (err != RFS_ERR_OK)
		changefile_keep(deltas->dir_fd, UINT64_MAX, 0);
	return err;
}

/* NOENT: there is a gap. */
static enum rfs_err reach(struct deltas *deltas, struct lmdbkv *env,
			  uint64_t index)
{
	deltas->tail = deltas->note.mark;
	if (finds_tail(deltas, index, lmdbkv_totals(env)))
		return open_tail(deltas);
	if (deltas->checkpoint.index == deltas->base.index &&
	    index > deltas->base.index)
		return append_difference(deltas, env);
	return RFS_ERR_NOENT;
}

enum rfs_err deltas_follow(struct deltas *deltas, struct lmdbkv *env)
{
	struct snapshot_meta state = {.index = 0};
	enum rfs_err err = snapshots_describe(env, &state);

	close_file(&deltas->fd);
	deltas->has_gap = false;
	deltas->is_in_doubt = true;
	if (err == RFS_ERR_OK)
		err = load_checkpoint(deltas, env);
	if (err != RFS_ERR_OK) {
		log_error("checkpoint: cannot open it: %s", rfs_err_text(err));
		return err;
	}
	err = reach(deltas, env, state.index);
	deltas->tail.index = state.index;
	deltas->tail.totals = lmdbkv_totals(env);
	if (err == RFS_ERR_OK || err == RFS_ERR_CORRUPT)
		return err;
	log_warn(
		"checkpoint: the stored changes do not lead from entry %" PRIu64
		" to the state at %" PRIu64 "%s; a new base is needed",
		deltas->checkpoint.index, state.index,
		err == RFS_ERR_NOSPC ? ", and the disk is full" : "");
	open_gap(deltas);
	return RFS_ERR_OK;
}

/* --- checkpoints --- */

enum rfs_err deltas_split(struct deltas *deltas)
{
	struct changefile_mark *tail = &deltas->tail;
	int fd = -1;

	CHECK(deltas->before_fd < 0 && tail->index >= deltas->checkpoint.index);
	deltas->split = *tail;
	if (deltas->fd >= 0 && tail->file == tail->index)
		return RFS_ERR_OK;
	const enum rfs_err err =
		changefile_open(deltas->dir_fd, tail->index, O_CREAT, &fd);

	if (err != RFS_ERR_OK)
		return err;
	/* The frame of a failed commit would lead a walk past the new file. */
	if (deltas->fd >= 0 &&
	    sectors_ftruncate(deltas->fd, (off_t)tail->offset) != 0) {
		close(fd);
		return RFS_ERR_IO;
	}
	if (deltas->has_gap)
		close_file(&deltas->fd);
	deltas->before_fd = deltas->fd;
	deltas->fd = fd;
	deltas->room_end = 0;
	tail->file = tail->index;
	tail->offset = CHANGEFILE_HEAD_BYTES;
	deltas_keep_room(deltas, deltas->room_bytes);
	return RFS_ERR_OK;
}

void deltas_sync_begin(struct deltas *deltas, struct lmdbkv *env,
		       struct deltas_sync *sync)
{
	CHECK(!deltas->has_gap);
	*sync = (struct deltas_sync){
		.dir_fd = deltas->dir_fd,
		.frames_fd =
			deltas->before_fd >= 0 ? deltas->before_fd : deltas->fd,
		.note_fd = deltas->fd,
		.is_in_doubt = deltas->is_in_doubt,
		.from = deltas->note.mark,
		.note.mark = deltas->tail,
		.copy = deltas->copy,
	};
	const enum rfs_err err = copy_meta(env, &sync->note);

	sync->err = err ? err : RFS_ERR_BUSY;
}

/* The last frame of a file also syncs it: a walk may pass several files. */
static enum rfs_err write_again(void *ctx, const struct changefile_frame *frame)
{
	struct changefile_mark to = frame->to;
	const enum rfs_err err =
		changefile_write(frame->fd, &frame->from, frame->records, &to);

	(void)ctx;
	if (err == RFS_ERR_OK &&
	    (off_t)to.offset == lseek(frame->fd, 0, SEEK_END) &&
	    fdatasync(frame->fd) != 0)
		return rfs_err_from_errno(errno);
	return err;
}

static enum rfs_err sync_frames(const struct deltas_sync *sync)
{
	const bool has_new_name =
		sync->is_in_doubt || sync->frames_fd != sync->note_fd;
	struct changefile_mark at = sync->from;
	enum rfs_err err = RFS_ERR_OK;

	if (sync->is_in_doubt)
		err = changefile_walk(sync->dir_fd, &at, sync->note.mark.index,
				      write_again, NULL);
	if (err != RFS_ERR_OK)
		return err;
	if (fdatasync(sync->frames_fd) != 0 ||
	    (has_new_name && fsync(sync->dir_fd) != 0))
		return rfs_err_from_errno(errno);
	return RFS_ERR_OK;
}

void deltas_sync_run(struct deltas_sync *sync)
{
	if (sync->err != RFS_ERR_BUSY)
		return;
	sync->err = sync_frames(sync);
	if (sync->err == RFS_ERR_OK)
		sync->err = changefile_save_note(sync->note_fd, &sync->note,
						 &sync->copy);
}

enum rfs_err deltas_sync_end(struct deltas *deltas,
			     const struct deltas_sync *sync)
{
	const bool failed_twice = sync->is_in_doubt && sync->err == RFS_ERR_IO;

	close_file(&deltas->before_fd);
	deltas->copy = sync->copy;
	deltas->is_in_doubt = sync->err != RFS_ERR_OK;
	/* A new base goes around frames that are lost, and around a bad sector.
	 */
	if (sync->err == RFS_ERR_CORRUPT || failed_twice)
		open_gap(deltas);
	return sync->err ? sync->err : take_note(deltas, &sync->note);
}

void deltas_rebased(struct deltas *deltas, const struct snapshot_meta *base)
{
	const struct changefile_mark *split = &deltas->split;
	struct changefile_mark *tail = &deltas->tail;

	CHECK(base->index == split->index);
	tail->live_bytes = add_signed(
		tail->live_bytes, (int64_t)(base->bytes - split->live_bytes));
	tail->dead_bytes -= split->dead_bytes;
	deltas->base = *base;
	if (deltas->has_gap && deltas->checkpoint.index <= base->index)
		stand_on_base(deltas);
	deltas->has_gap = deltas->fd < 0;
}

bool deltas_have_gap(const struct deltas *deltas)
{
	return deltas->has_gap;
}

const struct snapshot_meta *deltas_base(const struct deltas *deltas)
{
	return &deltas->base;
}

const struct snapshot_meta *deltas_checkpoint(const struct deltas *deltas)
{
	return &deltas->checkpoint;
}

struct bytes deltas_checkpoint_meta(const struct deltas *deltas)
{
	return (struct bytes){deltas->note.meta, deltas->note.meta_bytes};
}

const struct changefile_mark *deltas_tail(const struct deltas *deltas)
{
	return &deltas->tail;
}
