/* Applies the commands that change an inode's attributes, size, data or holes.
 */
#include "storaged/core/tree/content.h"

#include "common/pastino.h"
#include "common/units.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/core/snapshot/past_access.h"
#include "storaged/core/journal/journal_write.h"
#include "storaged/core/auth/privileges.h"
#include "storaged/core/tree/quota.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/record/shown.h"
#include "storaged/core/record/stamp.h"
#include "storaged/core/session/leases.h"

/* A copy from a snapshot or other past state must skip the extents that did not
 * exist in that state. This is the most that it may skip. */
#define PASSES_MAX 16384u

static enum rfs_err check_regular(const struct inode *inode)
{
	if (inode_is(inode, INODE_TYPE_REGULAR))
		return RFS_ERR_OK;
	return inode_is(inode, INODE_TYPE_DIR) ? RFS_ERR_ISDIR
					       : RFS_ERR_INVALID;
}

/* Loads the command's inode, and checks that it is a regular file that the user
 * may write. */
static enum rfs_err load_regular(struct apply *a, struct inode *inode)
{
	enum rfs_err err = inode_load(a->kv, a->command->ino, inode);

	if (!err)
		err = check_regular(inode);
	return err ? err : permissions_write(a->kv, &a->command->user, inode);
}

/* ---- setattr --------------------------------------------------------- */

/* Returns the offset at which the file's stored extents end. That may be beyond
 * the size, if the extents of an earlier truncation are not all deleted yet. */
static uint64_t end_of_map(const struct inode *inode)
{
	return inode->remap.to > inode->size_bytes ? inode->remap.to
						   : inode->size_bytes;
}

static enum rfs_err may_resize(struct apply *a, const struct inode *inode)
{
	const struct command *command = a->command;

	/* A truncation to 0 never waits, because it discards the file's whole
	 * map of extents at once. */
	if (!(command->set_mask & COMMAND_SET_SIZE) ||
	    command->size_bytes == 0 ||
	    command->size_bytes >= inode->size_bytes)
		return RFS_ERR_OK;
	return chunkmap_may_punch(a, inode, command->size_bytes,
				  end_of_map(inode));
}

static void resize(struct apply *a, struct inode *inode, uint64_t size_bytes)
{
	/* Setting the present size accepts zeros for lost data (Q14). */
	if (size_bytes == inode->size_bytes)
		inode->traits &= ~(uint64_t)INODE_HAS_LOSS;
	if (size_bytes == 0)
		chunkmap_empty(a, inode);
	else if (size_bytes < inode->size_bytes)
		chunkmap_punch(a, inode, size_bytes, end_of_map(inode));
	inode->size_bytes = size_bytes;
	inode->mtime_ns = a->file_ns;
}

static void set_owner_and_mode(struct apply *a, struct inode *inode)
{
	const struct command *command = a->command;
	uint32_t mask = command->set_mask;

	if (mask & (COMMAND_SET_MODE | COMMAND_SET_UID | COMMAND_SET_GID))
		journal_write_rights(a, inode);
	if (mask & (COMMAND_SET_UID | COMMAND_SET_GID)) {
		privileges_drop_caps(a, inode);
		inode_drop_privileges(inode);
		permissions_drop_privileges(&command->user, inode);
	}
	if (mask & COMMAND_SET_UID)
		inode->uid = command->uid;
	if (mask & COMMAND_SET_GID)
		inode->gid = command->gid;
	if (!(mask & COMMAND_SET_MODE))
		return;
	inode->mode =
		(inode->mode & INODE_TYPE_MASK) |
		permissions_mode(&command->user,
				 command->mode & INODE_PERM_MASK, inode->gid);
	privileges_follow_mode(a, inode);
}

static void set_times(const struct apply *a, struct inode *inode)
{
	const struct command *command = a->command;
	uint32_t mask = command->set_mask;

	if (mask & COMMAND_SET_ATIME)
		inode->atime_ns = command->atime_ns;
	if (mask & COMMAND_SET_ATIME_NOW)
		inode->atime_ns = a->file_ns;
	if (mask & COMMAND_SET_MTIME)
		inode->mtime_ns = command->mtime_ns;
	if (mask & COMMAND_SET_MTIME_NOW)
		inode->mtime_ns = a->file_ns;
}

enum rfs_err content_setattr(struct apply *a)
{
	const struct command *command = a->command;
	struct inode inode;
	enum rfs_err err;

	err = inode_load(a->kv, command->ino, &inode);
	if (err)
		return err;
	if (command->set_mask & COMMAND_SET_SIZE) {
		err = check_regular(&inode);
		if (err)
			return err;
	}
	err = permissions_setattr(a->kv, command, &inode);
	if (!err)
		err = quota_may_own(a, &inode);
	if (!err)
		err = may_resize(a, &inode);
	if (err)
		return err;
	if (command->set_mask) {
		if (command->set_mask & COMMAND_SET_SIZE) {
			resize(a, &inode, command->size_bytes);
			privileges_drop_caps(a, &inode);
			permissions_drop_privileges(&command->user, &inode);
		}
		if (command->flags & COMMAND_KILLPRIV)
			inode_drop_privileges(&inode);
		set_owner_and_mode(a, &inode);
		set_times(a, &inode);
		apply_save(a, &inode);
	}
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

/* ---- write ----------------------------------------------------------- */

/* put_together() and put_scattered() write the command's content into the
 * inode's map, and set *end to the offset after it. */
static enum rfs_err put_together(struct apply *a, struct inode *inode,
				 uint64_t *end)
{
	const uint64_t bytes = command_content_bytes(a->command);
	const uint64_t offset = a->command->flags & COMMAND_APPEND
					? inode->size_bytes
					: a->command->offset;

	if (offset + bytes > INODE_SIZE_MAX)
		return RFS_ERR_FBIG;
	enum rfs_err err =
		chunkmap_may_change(a, inode, offset, offset + bytes);

	if (!err)
		err = quota_may_write(a, inode, offset);
	if (err)
		return err;
	if (bytes)
		chunkmap_write(a, inode, offset);
	a->result->value = offset;
	*end = offset + bytes;
	return RFS_ERR_OK;
}

static enum rfs_err put_scattered(struct apply *a, struct inode *inode,
				  uint64_t *end)
{
	const struct command_span span = command_span(a->command);
	uint64_t covered_bytes;

	if (command_content_bytes(a->command) != span.bytes)
		return RFS_ERR_INVALID;
	enum rfs_err err = chunkmap_may_scatter(a, inode, &covered_bytes);

	if (!err)
		err = quota_may_add(a, inode, 0, 0, span.bytes - covered_bytes);
	if (err)
		return err;
	chunkmap_scatter(a, inode);
	a->result->value = span.from;
	*end = span.to;
	return RFS_ERR_OK;
}

static enum rfs_err check_base(const struct apply *a, const struct inode *inode)
{
	const struct command *command = a->command;

	if (command->base_version == 0 ||
	    command->base_version == inode->version)
		return RFS_ERR_OK;
	if (!(command->flags & COMMAND_IF_ALONE))
		return RFS_ERR_BUSY;
	return inode->series == apply_series(a) ? RFS_ERR_OK : RFS_ERR_CHANGED;
}

/* Load *inode and write the command's content. This neither sets the inode's
 * times nor saves it. */
static enum rfs_err put_content(struct apply *a, struct inode *inode)
{
	const struct command *command = a->command;
	uint64_t end;
	enum rfs_err err = load_regular(a, inode);

	if (err)
		return err;
	err = check_base(a, inode);
	if (!err)
		err = chunkmap_check(a);
	if (!err)
		err = command->ranges.bytes ? put_scattered(a, inode, &end)
					    : put_together(a, inode, &end);
	if (err || command_content_bytes(command) == 0)
		return err;
	if (end > inode->size_bytes)
		inode->size_bytes = end;
	privileges_drop_caps(a, inode);
	if (command->flags & COMMAND_KILLPRIV)
		inode_drop_privileges(inode);
	permissions_drop_privileges(&command->user, inode);
	return RFS_ERR_OK;
}

/* A write carries the time at which the mount accepted it. Returns true if the
 * file gets that time because an outage has delayed the write. No file
 * delegation is needed for this.
 *
 * The time must be later than the file's ctime. Other clients may have read the
 * file meanwhile, and they notice the write only if the file's times change.
 */
static bool is_late_stamp(const struct apply *a, const struct inode *inode)
{
	const int64_t stamp_ns = a->command->mtime_ns;

	return a->command->keeps_times && stamp_ns > inode->ctime_ns &&
	       stamp_ns < a->file_ns - STAMP_LATE_NS;
}

/* Returns true if the file gets the mtime that the write command carries,
 * instead of the time of the commit. A mount that has the file for itself (a
 * file delegation) shows that mtime to programs before the commit, so it must
 * not change (Q4). An outage may have ended the delegation since;
 * is_late_stamp() covers that case. */
static bool has_stamp(struct apply *a, const struct inode *inode)
{
	const struct command *command = a->command;
	struct hold files;

	return (command->set_mask & COMMAND_SET_MTIME) &&
	       command->mtime_ns <= units_add_sat(a->file_ns, STAMP_AHEAD_NS) &&
	       (is_late_stamp(a, inode) ||
		(a->meta.hold_count > 0 &&
		 leases_find_file(a->kv, command->session, command->ino,
				  &files)));
}

static void save_written(struct apply *a, struct inode *inode)
{
	const int64_t entry_ns = a->file_ns;
	struct stamp_times times = {entry_ns, entry_ns};

	if (has_stamp(a, inode))
		times = stamp_apply(
			(struct stamp_times){inode->mtime_ns, inode->ctime_ns},
			a->command->mtime_ns);
	inode->mtime_ns = times.mtime_ns;
	a->file_ns = times.ctime_ns;
	apply_save(a, inode);
	a->file_ns = entry_ns;
}

/* The dead extents of an unfinished change still count as allocated. */
static bool may_have_holes(const struct inode *inode)
{
	return inode->allocated_bytes < inode->size_bytes ||
	       inode->remap.to != 0;
}

enum rfs_err content_write(struct apply *a)
{
	struct inode inode;
	enum rfs_err err = put_content(a, &inode);

	if (err)
		return err;
	if ((a->command->flags & COMMAND_LOST) && may_have_holes(&inode))
		inode.traits |= INODE_HAS_LOSS;
	if (command_content_bytes(a->command) ||
	    (a->command->flags & COMMAND_LOST))
		save_written(a, &inode);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

enum rfs_err content_write_set(struct apply *a)
{
	struct inode inode;
	enum rfs_err err = load_regular(a, &inode);

	if (!err)
		err = permissions_setattr(a->kv, a->command, &inode);
	if (!err)
		err = quota_may_own(a, &inode);
	if (!err)
		err = put_content(a, &inode);
	if (err)
		return err;
	if (command_content_bytes(a->command))
		inode.mtime_ns = a->file_ns;
	set_owner_and_mode(a, &inode);
	set_times(a, &inode);
	apply_save(a, &inode);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

/* ---- fallocate ------------------------------------------------------- */

/* Collapses a range of the file, or inserts a hole, as fallocate(2) does. The
 * data after the range moves. */
static enum rfs_err move_content(struct apply *a, struct inode *inode)
{
	const struct command *command = a->command;
	const uint64_t end = command->offset + command->length;
	const bool inserts = command->flags & COMMAND_INSERT;
	enum rfs_err err;

	if ((inserts ? command->offset : end) >= inode->size_bytes)
		return RFS_ERR_INVALID;
	if (inserts && inode->size_bytes + command->length > INODE_SIZE_MAX)
		return RFS_ERR_FBIG;
	err = inserts ? chunkmap_move(a, inode, command->offset, end)
		      : chunkmap_move(a, inode, end, command->offset);
	if (err)
		return err;
	if (inserts)
		inode->size_bytes += command->length;
	else
		inode->size_bytes -= command->length;
	return RFS_ERR_OK;
}

static enum rfs_err make_room(struct apply *a, struct inode *inode)
{
	const struct command *command = a->command;
	const uint64_t end = command->offset + command->length;

	if (command->flags & (COMMAND_PUNCH | COMMAND_ZERO)) {
		enum rfs_err err =
			chunkmap_may_punch(a, inode, command->offset, end);

		if (err)
			return err;
		chunkmap_punch(a, inode, command->offset, end);
	}
	if (!(command->flags & COMMAND_KEEP_SIZE) && end > inode->size_bytes)
		inode->size_bytes = end;
	return RFS_ERR_OK;
}

/* Save a file whose content has changed: set its mtime, and drop its set-id
 * bits and capabilities. */
static void save_changed(struct apply *a, struct inode *inode)
{
	inode->mtime_ns = a->file_ns;
	privileges_drop_caps(a, inode);
	permissions_drop_privileges(&a->command->user, inode);
	apply_save(a, inode);
	apply_answer(a, inode);
}

enum rfs_err content_fallocate(struct apply *a)
{
	struct inode inode;
	enum rfs_err err = load_regular(a, &inode);

	if (err)
		return err;
	if (a->command->flags & (COMMAND_COLLAPSE | COMMAND_INSERT))
		err = move_content(a, &inode);
	else
		err = make_room(a, &inode);
	if (err)
		return err;
	save_changed(a, &inode);
	return RFS_ERR_OK;
}

/* ---- copy ------------------------------------------------------------ */

static enum rfs_err load_source(struct apply *a, struct past *past,
				struct kv *kv, struct inode *source)
{
	enum rfs_err err =
		inode_load(kv, pastino_own(a->command->target), source);

	if (!err)
		err = check_regular(source);
	if (!err)
		err = past_access_allow(past, &a->command->user, source,
					PERMISSIONS_READ);
	return err ? err
		   : permissions_allow(kv, &a->command->user, source,
				       PERMISSIONS_READ);
}

static bool overlaps(const struct command *command, uint64_t bytes)
{
	const uint64_t from = command_source_offset(command);
	const uint64_t to = command->offset;

	return command->ino == command->target && from < to + bytes &&
	       to < from + bytes;
}

/* A copy from a past state, such as a snapshot, searches for the source's
 * extents. Call this if that search has stopped at its limit of work. It
 * shortens *range to the part whose content is known.
 *
 * If extents were found, the known part ends with the last of them. Otherwise
 * the known part is a hole, up to the first offset at which an extent could
 * still begin. Returns NOTSUP if no part is known.
 */
static enum rfs_err keep_known(const struct past *past,
			       const struct inode *source,
			       struct chunkmap_range *range)
{
	uint64_t end = past->stop_offset > COMMAND_CHUNK_MAX_BYTES
			       ? past->stop_offset - COMMAND_CHUNK_MAX_BYTES
			       : 0;

	if (source->remap.to && end > source->remap.from)
		end = source->remap.from;
	if (range->count > 0)
		end = range->extents[range->count - 1].end;
	if (end <= range->from)
		return RFS_ERR_NOTSUP;
	if (end - range->from < range->length)
		range->length = end - range->from;
	return RFS_ERR_OK;
}

/* Copies up to *bytes from the source into `inode` by sharing the source's
 * chunks. Sets *bytes to the amount that was copied. The inode is not saved. */
static enum rfs_err share(struct apply *a, struct past *past, struct kv *kv,
			  const struct inode *source, struct inode *inode,
			  uint64_t *bytes)
{
	const uint64_t from = command_source_offset(a->command);
	const uint64_t to = a->command->offset;
	struct chunkmap_range range;
	enum rfs_err err = RFS_ERR_OK;

	past->offset_max = from + *bytes;
	if (a->meta.bounded)
		past->extent_passes_left = PASSES_MAX;
	shown_gather(kv, source, from, *bytes, &range);
	if (past->stop_offset)
		err = keep_known(past, source, &range);
	/* The caller then reads and writes, and meets the error. */
	if (!err && (source->traits & INODE_HAS_LOSS) &&
	    range.data_bytes < range.length)
		err = RFS_ERR_NOTSUP;
	if (!err)
		err = chunkmap_may_change(a, inode, to, to + range.length);
	if (!err)
		err = quota_may_add(a, inode, to, range.length,
				    range.data_bytes);
	if (err)
		return err;
	chunkmap_copy(a, &range, inode, to);
	*bytes = range.length;
	return RFS_ERR_OK;
}

/* Does the copy. `kv` is the present or past state that has the source file, or
 * NULL if that past state no longer exists. */
static enum rfs_err copy_from(struct apply *a, struct past *past, struct kv *kv)
{
	const struct command *command = a->command;
	const uint64_t from = command_source_offset(command);
	const uint64_t to = command->offset;
	uint64_t bytes = command->length;
	struct inode inode, source;
	enum rfs_err err = load_regular(a, &inode);

	if (!err)
		err = kv ? load_source(a, past, kv, &source) : RFS_ERR_NOENT;
	if (err)
		return err;
	if (from >= source.size_bytes)
		bytes = 0;
	else if (bytes > source.size_bytes - from)
		bytes = source.size_bytes - from;
	if (overlaps(command, bytes))
		return RFS_ERR_INVALID;
	if (bytes) {
		err = share(a, past, kv, &source, &inode, &bytes);
		if (err)
			return err;
		if (to + bytes > inode.size_bytes)
			inode.size_bytes = to + bytes;
		if (command->flags & COMMAND_KILLPRIV)
			inode_drop_privileges(&inode);
		save_changed(a, &inode);
	}
	a->result->value = bytes;
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

/* The source of the copy may be in a past state, such as a snapshot. If that
 * state no longer exists, the result is NOENT. Nodes of releases without past
 * states return the same error. */
enum rfs_err content_copy(struct apply *a)
{
	struct past past;
	struct kv *kv;
	enum rfs_err err = past_open(&past, a->kv, a->command->target, &kv);

	err = copy_from(a, &past, err ? NULL : kv);
	if (kv->failed)
		a->kv->failed = kv->failed;
	return err;
}

/* ---- access times ---------------------------------------------------- */

/* Set the atime only. The ctime and the version stay as they are. */
static void note_access(struct apply *a, uint64_t ino, uint64_t version,
			int64_t read_ns)
{
	struct inode inode;

	if (inode_load(a->kv, ino, &inode) != RFS_ERR_OK ||
	    inode.version != version || inode.atime_ns >= read_ns ||
	    permissions_allow(a->kv, &a->command->user, &inode,
			      PERMISSIONS_READ))
		return;
	inode.atime_ns = read_ns;
	inode_save(a->kv, &inode);
	apply_changed(a, ino);
}

enum rfs_err content_accessed(struct apply *a)
{
	struct reader r;

	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0) {
		uint64_t ino = reader_u64le(&r);
		uint64_t version = reader_u64le(&r);
		int64_t read_ns = command_has_read_times(a->command->data)
					  ? (int64_t)reader_u64le(&r)
					  : a->file_ns;

		note_access(a, ino, version,
			    read_ns < a->file_ns ? read_ns : a->file_ns);
	}
	return RFS_ERR_OK;
}
