/* Checks, encodes and decodes log commands. op_table.c says which fields an op
 * has. The encoder and the decoder handle these fields in the same order. */
#include "storaged/core/command.h"

#include <string.h>

#include "common/check.h"
#include "common/clone_list.h"
#include "common/filetime.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/op_table.h"
#include "storaged/core/record/inode.h"

/* RENAME has two formats, which differ only in their version byte. Only the
 * newer one limits the depth of directories. A rename in the older format must
 * give the same result in a replay as when it was first applied. */
#define RENAME_VERSION_LIMITED COMMAND_VERSION_DEPTH

/* In the format COMMAND_VERSION_ACL, the upper half of the mode of a new inode
 * holds the bits that the umask removed. */
#define MASKED_SHIFT 16u
#define MASKED_MAX   0777u

/* A command of a user who is not root is encoded with a prefix: the byte
 * COMMAND_VERSION_USER, then the user. The command follows as it would be
 * encoded for root. USER_WRITES is the bit for command_user.writes in that
 * prefix. */
#define USER_WRITES 1u

/* The number of COMMAND_CATALOG operations (enum catalog_op) that exist in the
 * format COMMAND_VERSION_OBJECTS. */
#define CATALOG_OPS_FIRST 10u

enum content_kind {
	CONTENT_EMPTY = 0,
	CONTENT_INLINE = 1,
	CONTENT_PIECES = 2,
	CONTENT_SLICES = 3,
};

const char *command_name(const struct command *command)
{
	const struct hold_form *form = op_hold_form(command);
	const struct op_row *row = op_row(command->op);

	if (form)
		return form->name;
	return row ? row->name : "unknown";
}

static bool turns_time(const struct command *command)
{
	struct filetime_order order;

	return command->op == COMMAND_STEER_TIME &&
	       filetime_order_decode(command->data, &order) == RFS_ERR_OK &&
	       (order.move == FILETIME_TURN ||
		!filetime_order_in_band(&order, 0));
}

/* Features that were added to an op later have a newer format version. A
 * command that uses such a feature gets that version. A node that does not know
 * the feature then stops, instead of misreading the command. */
uint8_t command_version(const struct command *command)
{
	const uint32_t moves = COMMAND_COLLAPSE | COMMAND_INSERT;
	const struct hold_form *form = op_hold_form(command);

	if (command->rise != 0)
		return command->rise;
	if (command->shows_lock)
		return COMMAND_VERSION_SHOWN_LOCKS;
	if (command->sticky_uid != 0)
		return COMMAND_VERSION_STICKY;
	if (op_has(command->op, OP_WRITES) &&
	    (command->flags & (COMMAND_IF_ALONE | COMMAND_LOST)))
		return COMMAND_VERSION_MAPPED;
	if (command_creates_held(command))
		return COMMAND_VERSION_SHARING;
	if (command->keeps_times)
		return COMMAND_VERSION_TIMES;
	if (command->slice_hashes.bytes > 0)
		return COMMAND_VERSION_SLICES;
	if (command->op == COMMAND_BATCH &&
	    (command->flags & COMMAND_HOLD_STORED))
		return COMMAND_VERSION_STORED;
	if (command->flags & COMMAND_OVERDRAFT)
		return COMMAND_VERSION_OVERDRAFT;
	if ((command->op == COMMAND_RENAME &&
	     (command->flags & COMMAND_WHITEOUT)) ||
	    (command->op == COMMAND_FALLOCATE && (command->flags & moves)))
		return COMMAND_VERSION_ACL;
	if (command->op == COMMAND_BATCH &&
	    command->data.bytes > COMMAND_INLINE_MAX_BYTES)
		return COMMAND_VERSION_WALKS;
	if (command->op == COMMAND_BATCH &&
	    (command->flags & COMMAND_HOLD_XATTRS))
		return COMMAND_VERSION_TREES;
	if (command->op == COMMAND_BATCH &&
	    (command->flags & COMMAND_HOLD_LATE))
		return COMMAND_VERSION_LAPSES;
	if (command->op == COMMAND_BATCH &&
	    (command->flags & COMMAND_HOLD_REMOTE))
		return COMMAND_VERSION_REMOTE;
	if (command->op == COMMAND_OBJECT &&
	    command->flags == COMMAND_OBJECT_SCRUBBED)
		return COMMAND_VERSION_COPIES;
	if (command->op == COMMAND_CATALOG &&
	    command->flags > CATALOG_OPS_FIRST)
		return COMMAND_VERSION_COPIES;
	if (command->op == COMMAND_SET_QUOTA &&
	    (command->flags & COMMAND_QUOTA_KEEP))
		return COMMAND_VERSION_QUOTA_KEEP;
	if (command->op == COMMAND_LEASE_RETURN &&
	    (command->flags & COMMAND_HOLD_FILES))
		return COMMAND_VERSION_RANGES;
	if (command->note.bytes > 0 && op_since(command->op) < COMMAND_VERSION_NOTES)
		return COMMAND_VERSION_NOTES;
	if (turns_time(command))
		return COMMAND_VERSION_TURN;
	if (command->yields)
		return COMMAND_VERSION_YIELDS;
	if (command->linux_locks)
		return COMMAND_VERSION_LINUX_LOCKS;
	if (command->depth_limited)
		return RENAME_VERSION_LIMITED;
	if (command->op == COMMAND_ACCESSED &&
	    command_has_read_times(command->data))
		return COMMAND_VERSION_READ_TIMES;
	if (command->masked && command->op != COMMAND_MAKE_UNNAMED)
		return COMMAND_VERSION_ACL;
	return form ? form->version : op_since(command->op);
}

bool command_has_seq(enum command_op op)
{
	const struct op_row *row = op_row(op);

	return row && (row->fields & F_SEQ);
}

bool command_has_session(enum command_op op)
{
	const struct op_row *row = op_row(op);

	return row && (row->fields & F_SESSION);
}

bool command_opens_session(enum command_op op)
{
	return op_has(op, OP_OPENS_SESSION);
}

bool command_user_is_in(const struct command_user *user, uint32_t gid)
{
	struct reader r;

	if (user->gid == gid)
		return true;
	reader_init(&r, user->groups.data, user->groups.bytes);
	while (reader_left(&r) >= sizeof(gid))
		if (reader_u32le(&r) == gid)
			return true;
	return false;
}

uint64_t command_content_bytes(const struct command *command)
{
	uint64_t bytes = command->data.bytes;

	for (uint32_t i = 0; i < command->piece_count; i++)
		bytes += command->pieces[i].bytes;
	return bytes;
}

void command_source_write(struct writer *w, const struct command_source *source)
{
	writer_u32le(w, source->at);
	writer_u32le(w, source->bytes);
	writer_u32le(w, source->chunk_offset);
	writer_u64le(w, source->chunk);
}

struct command_source command_source_read(struct reader *r)
{
	struct command_source source;

	source.at = reader_u32le(r);
	source.bytes = reader_u32le(r);
	source.chunk_offset = reader_u32le(r);
	source.chunk = reader_u64le(r);
	return source;
}

void command_range_write(struct writer *w, struct command_range range)
{
	writer_u64le(w, range.offset);
	writer_u32le(w, range.bytes);
}

struct command_range command_range_read(struct reader *r)
{
	struct command_range range;

	range.offset = reader_u64le(r);
	range.bytes = reader_u32le(r);
	return range;
}

struct command_span command_span(const struct command *command)
{
	const uint64_t bytes = command_content_bytes(command);
	struct command_span span = {.bytes = 0};
	struct reader r;

	if (command->ranges.bytes == 0)
		return (struct command_span){command->offset,
					     command->offset + bytes, bytes};
	reader_init(&r, command->ranges.data, command->ranges.bytes);
	while (reader_left(&r) >= COMMAND_RANGE_BYTES) {
		const struct command_range range = command_range_read(&r);

		if (span.bytes == 0)
			span.from = range.offset;
		span.to = range.offset + range.bytes;
		span.bytes += range.bytes;
	}
	return span;
}

/* ---- checking -------------------------------------------------------- */

enum rfs_err command_check_name(struct bytes name)
{
	if (name.bytes == 0)
		return RFS_ERR_INVALID;
	if (name.bytes > INODE_NAME_MAX)
		return RFS_ERR_NAMETOOLONG;
	if (name.data[0] == '.' &&
	    (name.bytes == 1 || (name.bytes == 2 && name.data[1] == '.')))
		return RFS_ERR_INVALID;
	if (memchr(name.data, '/', name.bytes) ||
	    memchr(name.data, 0, name.bytes))
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_identity(const struct command *command,
				   const struct op_row *row)
{
	if (((row->fields & F_SESSION) != 0) != (command->session != 0))
		return RFS_ERR_INVALID;
	if (((row->fields & F_SEQ) != 0) != (command->seq != 0))
		return RFS_ERR_INVALID;
	if (command->acked_below > command->seq)
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_user(const struct command *command,
			       const struct op_row *row)
{
	const struct command_user *user = &command->user;

	if (user->uid == 0)
		return user->gid || user->writes || user->groups.bytes
			       ? RFS_ERR_INVALID
			       : RFS_ERR_OK;
	return (row->fields & F_SEQ) && user->groups.bytes % 4 == 0 &&
			       user->groups.bytes <= 4 * COMMAND_GROUPS_MAX
		       ? RFS_ERR_OK
		       : RFS_ERR_INVALID;
}

static enum rfs_err check_xattr(const struct command *command)
{
	struct bytes name = command->name;

	if (name.bytes > INODE_XATTR_NAME_MAX ||
	    command->data.bytes > INODE_XATTR_VALUE_MAX)
		return RFS_ERR_RANGE;
	if (name.bytes == 0 || memchr(name.data, 0, name.bytes))
		return RFS_ERR_INVALID;
	if ((command->flags & COMMAND_XCREATE) &&
	    (command->flags & COMMAND_XREPLACE))
		return RFS_ERR_INVALID;
	if (command->op == COMMAND_SET_ACL &&
	    (command->flags & COMMAND_ACL_REMOVE) &&
	    (command->flags != COMMAND_ACL_REMOVE || command->data.bytes))
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_batch(const struct command *command)
{
	const uint32_t excluded =
		COMMAND_HOLD_END | COMMAND_HOLD_LATE | COMMAND_HOLD_REMOTE;

	if (command_creates_held(command) &&
	    (command->data.bytes == 0 || (command->flags & excluded)))
		return RFS_ERR_INVALID;
	return command->data.bytes <= COMMAND_BATCH_MAX_BYTES ? RFS_ERR_OK
							      : RFS_ERR_INVALID;
}

static enum rfs_err check_host(struct bytes host)
{
	return host.bytes > 0 && host.bytes <= COMMAND_LABEL_MAX
		       ? RFS_ERR_OK
		       : RFS_ERR_INVALID;
}

static enum rfs_err check_symlink(struct bytes target)
{
	if (target.bytes == 0)
		return RFS_ERR_INVALID;
	if (target.bytes > INODE_SYMLINK_MAX)
		return RFS_ERR_NAMETOOLONG;
	if (memchr(target.data, 0, target.bytes))
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

/* The mode of a new inode has either no type bits, or those of the type that
 * the op makes. MKNOD must give a type. */
static enum rfs_err check_mode(const struct command *command)
{
	uint32_t type = command->mode & INODE_TYPE_MASK;

	if ((command->mode & ~(INODE_TYPE_MASK | INODE_PERM_MASK)) ||
	    (command->masked & (command->mode | ~MASKED_MAX)))
		return RFS_ERR_INVALID;
	switch (command->op) {
	case COMMAND_CREATE:
	case COMMAND_PUT:
	case COMMAND_MAKE_UNNAMED:
		return type == 0 || type == INODE_TYPE_REGULAR ?
			       RFS_ERR_OK :
			       RFS_ERR_INVALID;
	case COMMAND_MKDIR:
		return type == 0 || type == INODE_TYPE_DIR ? RFS_ERR_OK :
							     RFS_ERR_INVALID;
	case COMMAND_MKNOD:
		return type == INODE_TYPE_REGULAR || type == INODE_TYPE_CHAR ||
				       type == INODE_TYPE_BLOCK ||
				       type == INODE_TYPE_FIFO ||
				       type == INODE_TYPE_SOCKET ?
			       RFS_ERR_OK :
			       RFS_ERR_INVALID;
	default:
		return RFS_ERR_OK;
	}
}

static bool piece_is_sound(const struct command *command, uint32_t index)
{
	const struct command_piece *piece = &command->pieces[index];

	if (piece->chunk == 0 || piece->bytes == 0 ||
	    piece->bytes > COMMAND_CHUNK_MAX_BYTES)
		return false;
	for (uint32_t i = 0; i < index; i++)
		if (command->pieces[i].chunk == piece->chunk)
			return false;
	return true;
}

static bool inline_is_sound(const struct command *command)
{
	const size_t count = command_slice_count(command->data.bytes);

	if (command->slice_hashes.bytes == 0)
		return command->data.bytes <= COMMAND_INLINE_MAX_BYTES;
	return op_has_version(command->op, COMMAND_VERSION_SLICES) &&
	       count <= COMMAND_SLICES_MAX &&
	       command->slice_hashes.bytes == count * COMMAND_HASH_BYTES;
}

static enum rfs_err check_content(const struct command *command)
{
	if (!inline_is_sound(command) ||
	    command->piece_count > COMMAND_PIECES_MAX ||
	    (command->data.bytes && command->piece_count))
		return RFS_ERR_INVALID;
	for (uint32_t i = 0; i < command->piece_count; i++)
		if (!piece_is_sound(command, i))
			return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

/* offset + bytes cannot overflow once both are within INODE_SIZE_MAX. */
static enum rfs_err check_range(const struct command *command)
{
	uint64_t bytes = command->length;

	if (op_has(command->op, OP_WRITES))
		bytes = command_content_bytes(command);
	if (command->offset > INODE_SIZE_MAX || bytes > INODE_SIZE_MAX ||
	    command->offset + bytes > INODE_SIZE_MAX)
		return RFS_ERR_FBIG;
	if ((command->op == COMMAND_FALLOCATE || command->op == COMMAND_COPY) &&
	    bytes == 0)
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

_Static_assert(CLONE_LIST_ITEMS_MAX <= COMMAND_PARTS_MAX, "an item is a part");

static enum rfs_err check_clone(struct bytes list)
{
	struct clone_list_item item;
	enum rfs_err err;
	uint32_t count = 0;
	struct reader r;

	reader_init(&r, list.data, list.bytes);
	do {
		if (++count > CLONE_LIST_ITEMS_MAX ||
		    !clone_list_next(&r, &item))
			return RFS_ERR_INVALID;
		err = command_check_name(item.name);
	} while (!err && reader_left(&r) > 0);
	return err;
}

static enum rfs_err check_copy(const struct command *command)
{
	if (command->target == 0)
		return RFS_ERR_INVALID;
	if (command_source_offset(command) > INODE_SIZE_MAX)
		return RFS_ERR_FBIG;
	return check_range(command);
}

static enum rfs_err check_compact(const struct command *command)
{
	const size_t image_bytes = command->sources.bytes;
	uint64_t end = 0, bytes = 0;
	struct reader r;

	if (command->target == 0 || command->offset >= INODE_SIZE_MAX ||
	    command->piece_count > 1 || image_bytes == 0 ||
	    image_bytes > (size_t)COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES ||
	    image_bytes + command->data.bytes > COMMAND_INLINE_MAX_BYTES)
		return RFS_ERR_INVALID;
	reader_init(&r, command->sources.data, image_bytes);
	while (reader_left(&r) > 0) {
		const struct command_source source = command_source_read(&r);

		if (r.bad || source.bytes == 0 || source.at < end)
			return RFS_ERR_INVALID;
		end = (uint64_t)source.at + source.bytes;
		bytes += source.bytes;
	}
	if (end > COMMAND_CHUNK_MAX_BYTES ||
	    bytes != command_content_bytes(command))
		return RFS_ERR_INVALID;
	return check_content(command);
}

/* Checks the numeric fields of a RELOCATE, a command of compaction. Compaction
 * works on file ranges of up to a chunk's size, and the command may cover one
 * such range and its neighbours.
 *
 * The offset may lie beyond INODE_SIZE_MAX. An unfinished overwrite keeps its
 * new extents at such offsets, and a snapshot may still have those extents.
 */
static bool relocation_is_in_range(const struct command *command)
{
	return command->target != 0 &&
	       command->offset < (uint64_t)INODE_REMAP_ASIDE + INODE_SIZE_MAX &&
	       command->length <= UINT64_C(4) * COMMAND_CHUNK_MAX_BYTES &&
	       command_after_ns(command) >= 0 &&
	       command_after_ns(command) < INT64_MAX;
}

static enum rfs_err check_relocate(const struct command *command)
{
	const size_t image_bytes = command->sources.bytes;
	struct command_source last = {.chunk = 0};
	uint64_t bytes = 0, end = 0;
	struct reader r;

	if (!relocation_is_in_range(command) || command->piece_count > 1 ||
	    image_bytes > (size_t)COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES ||
	    image_bytes + command->data.bytes > COMMAND_INLINE_MAX_BYTES)
		return RFS_ERR_INVALID;
	reader_init(&r, command->sources.data, image_bytes);
	while (reader_left(&r) > 0) {
		const struct command_source source = command_source_read(&r);

		if (r.bad || source.bytes == 0 || source.chunk < last.chunk ||
		    (source.chunk == last.chunk &&
		     source.chunk_offset < (uint64_t)last.chunk_offset + last.bytes))
			return RFS_ERR_INVALID;
		if (end < (uint64_t)source.at + source.bytes)
			end = (uint64_t)source.at + source.bytes;
		bytes += source.bytes;
		last = source;
	}
	if (end != bytes || bytes != command_content_bytes(command))
		return RFS_ERR_INVALID;
	return check_content(command);
}

/* Checks the list of ranges of a WRITE_RANGES. The data may still be missing,
 * because a node checks a command before it adds the data. */
static enum rfs_err check_ranges(const struct command *command)
{
	const struct bytes image = command->ranges;
	const uint64_t content_bytes = command_content_bytes(command);
	uint64_t end = 0, bytes = 0;
	struct reader r;

	if (image.bytes == 0)
		return RFS_ERR_OK;
	if (image.bytes % COMMAND_RANGE_BYTES != 0 ||
	    image.bytes / COMMAND_RANGE_BYTES > COMMAND_RANGES_MAX ||
	    command->piece_count > 1 || command->offset != 0 ||
	    (command->flags & COMMAND_APPEND))
		return RFS_ERR_INVALID;
	reader_init(&r, image.data, image.bytes);
	while (reader_left(&r) > 0) {
		const struct command_range range = command_range_read(&r);

		if (range.bytes == 0 || range.offset < end)
			return RFS_ERR_INVALID;
		if (range.offset > INODE_SIZE_MAX - range.bytes)
			return RFS_ERR_FBIG;
		end = range.offset + range.bytes;
		bytes += range.bytes;
	}
	return content_bytes == 0 || content_bytes == bytes ? RFS_ERR_OK
							    : RFS_ERR_INVALID;
}

static enum rfs_err check_write(const struct command *command)
{
	const enum rfs_err err = check_content(command);

	return err ? err : check_range(command);
}

static enum rfs_err check_list(struct bytes list, size_t item_bytes,
			       size_t items_max)
{
	return list.bytes > 0 && list.bytes % item_bytes == 0 &&
			       list.bytes <= items_max * item_bytes
		       ? RFS_ERR_OK
		       : RFS_ERR_INVALID;
}

enum rfs_err command_check_runs(struct bytes runs)
{
	uint64_t left = COMMAND_NUMBERS_MAX;
	struct reader r;

	if (runs.bytes % COMMAND_RUN_BYTES != 0 ||
	    runs.bytes / COMMAND_RUN_BYTES > COMMAND_RUNS_MAX)
		return RFS_ERR_INVALID;
	reader_init(&r, runs.data, runs.bytes);
	while (reader_left(&r) > 0) {
		const uint64_t first = reader_u64le(&r);
		const uint64_t last = reader_u64le(&r);

		if (first == 0 || first > last || last - first >= left ||
		    last > INT64_MAX)
			return RFS_ERR_INVALID;
		left -= last - first + 1;
	}
	return RFS_ERR_OK;
}

static enum rfs_err check_fallocate(const struct command *command)
{
	switch (command->flags) {
	case COMMAND_COLLAPSE:
	case COMMAND_INSERT:
	case 0:
	case COMMAND_KEEP_SIZE:
	case COMMAND_KEEP_SIZE | COMMAND_PUNCH:
	case COMMAND_ZERO:
	case COMMAND_ZERO | COMMAND_KEEP_SIZE:
		return check_range(command);
	default:
		return RFS_ERR_INVALID;
	}
}

static enum rfs_err check_setattr(const struct command *command)
{
	uint32_t mask = command->set_mask;

	if ((mask & COMMAND_SET_SIZE) && command->size_bytes > INODE_SIZE_MAX)
		return RFS_ERR_FBIG;
	if ((mask & COMMAND_SET_ATIME) && (mask & COMMAND_SET_ATIME_NOW))
		return RFS_ERR_INVALID;
	if ((mask & COMMAND_SET_MTIME) && (mask & COMMAND_SET_MTIME_NOW))
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_invitation(const struct command *command)
{
	const size_t bytes = command->data.bytes;
	const size_t rights_max = command->name.bytes ? COMMAND_RIGHTS_MAX : 0;
	bool sound = command->name.bytes <= COMMAND_CLIENT_NAME_MAX;

	if (command->op == COMMAND_INVITE ||
	    command->op == COMMAND_INVITE_EVICTING)
		sound &= command->lease_ns > 0 && bytes >= COMMAND_KEY_BYTES &&
			 bytes <= COMMAND_KEY_BYTES + rights_max;
	if (command->op == COMMAND_REDEEM)
		sound &= bytes == 2 * (size_t)COMMAND_KEY_BYTES;
	return sound ? RFS_ERR_OK : RFS_ERR_INVALID;
}

/* The checks that are specific to each op. Names and modes are checked
 * already. */
static enum rfs_err check_op(const struct command *command)
{
	enum rfs_err err;

	switch (command->op) {
	case COMMAND_OPEN_SESSION:
	case COMMAND_OPEN_KEEPER:
		return command->name.bytes <= COMMAND_LABEL_MAX &&
				       command->lease_ns > 0 ?
			       RFS_ERR_OK :
			       RFS_ERR_INVALID;
	case COMMAND_GRANT:
		return command->length >= 1 &&
				       command->length <= COMMAND_GRANT_MAX ?
			       RFS_ERR_OK :
			       RFS_ERR_INVALID;
	case COMMAND_SYMLINK:
		return check_symlink(command->data);
	case COMMAND_SHIFT_TIME:
		return filetime_is_shift(command_time_shift_ns(command))
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_STEER_TIME:
		return filetime_order_decode(command->data,
					     &(struct filetime_order){0});
	case COMMAND_SECRET:
		return command->data.bytes == COMMAND_SECRET_BYTES
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_HOLD_UNUSED:
	case COMMAND_HOLD_NUMBERS:
		return command->length >= 1 &&
				       command->length <= COMMAND_NUMBERS_MAX
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_OWN:
		return check_host(command->name);
	case COMMAND_THIN_WINDOW:
		return command->data.bytes % COMMAND_THINNED_BYTES == 0 &&
				       command->data.bytes <=
					       COMMAND_THINNED_MAX *
						       COMMAND_THINNED_BYTES
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_REHASH:
		return command->data.bytes == 2 * (size_t)COMMAND_HASH_BYTES
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_BATCH:
		return check_batch(command);
	case COMMAND_NOTES:
	case COMMAND_CATALOG:
	case COMMAND_OBJECT:
		return command->data.bytes <= COMMAND_INLINE_MAX_BYTES
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_RENAME:
		return (command->flags & COMMAND_EXCHANGE) &&
				       command->flags != COMMAND_EXCHANGE
			       ? RFS_ERR_INVALID
			       : command_check_name(command->target_name);
	case COMMAND_SETATTR:
		return check_setattr(command);
	case COMMAND_SETXATTR:
	case COMMAND_REMOVEXATTR:
	case COMMAND_SET_ACL:
		return check_xattr(command);
	case COMMAND_FALLOCATE:
		return check_fallocate(command);
	case COMMAND_COPY:
		return check_copy(command);
	case COMMAND_CLONE:
		return check_clone(command->data);
	case COMMAND_LEASE:
	case COMMAND_LEASE_RETURN:
		return command_check_runs(command->data);
	case COMMAND_ACCESSED:
		return check_list(command->data,
				  command_accessed_bytes(command->data),
				  COMMAND_ACCESSED_MAX);
	case COMMAND_KEEP_ALIVE:
		return check_list(command->data, COMMAND_KEEPALIVE_BYTES,
				  COMMAND_KEEPALIVES_MAX);
	case COMMAND_CALL_SESSIONS:
		return check_list(command->data, sizeof(uint64_t),
				  COMMAND_NOTES_MAX);
	case COMMAND_RELOCATE:
		return check_relocate(command);
	case COMMAND_COMPACT:
		return check_compact(command);
	case COMMAND_INVITE:
	case COMMAND_REDEEM:
	case COMMAND_REVOKE:
	case COMMAND_INVITE_EVICTING:
		return check_invitation(command);
	case COMMAND_WRITE_SET:
		err = check_setattr(command);
		return err ? err : check_write(command);
	case COMMAND_WRITE_RANGES:
		err = check_ranges(command);
		return err ? err : check_write(command);
	case COMMAND_WRITE:
		return (command->flags & COMMAND_LOST) &&
				       command_content_bytes(command) > 0
			       ? RFS_ERR_INVALID
			       : check_write(command);
	case COMMAND_PUT:
		return check_write(command);
	default:
		return RFS_ERR_OK;
	}
}

enum rfs_err command_check(const struct command *command)
{
	const struct op_row *row = op_row(command->op);
	enum rfs_err err;

	if (!row)
		return RFS_ERR_INVALID;
	err = check_identity(command, row);
	if (err)
		return err;
	err = check_user(command, row);
	if (err)
		return err;
	if ((row->fields & F_FLAGS) && (command->flags & ~row->flags))
		return RFS_ERR_INVALID;
	if ((row->fields & F_TIMES) && (command->set_mask & ~row->set_mask))
		return RFS_ERR_INVALID;
	if ((row->fields & F_INO) && command->ino == 0)
		return RFS_ERR_INVALID;
	if (command->note.bytes >
	    (row->traits & OP_NOTED ? COMMAND_NOTE_MAX_BYTES : 0))
		return RFS_ERR_INVALID;
	if (row->traits & OP_FILE_NAME) {
		err = command_check_name(command->name);
		if (err)
			return err;
	}
	if (row->fields & F_MODE) {
		err = check_mode(command);
		if (err)
			return err;
	}
	return check_op(command);
}

/* ---- encoding -------------------------------------------------------- */

static void write_short(struct writer *w, struct bytes view)
{
	writer_u16le(w, (uint16_t)view.bytes);
	writer_put(w, view.data, view.bytes);
}

static void write_long(struct writer *w, struct bytes view)
{
	writer_u32le(w, (uint32_t)view.bytes);
	writer_put(w, view.data, view.bytes);
}

static void write_content(struct writer *w, const struct command *command)
{
	if (command->slice_hashes.bytes) {
		writer_u8(w, CONTENT_SLICES);
		write_short(w, command->slice_hashes);
		write_long(w, command->data);
		return;
	}
	if (command->data.bytes) {
		writer_u8(w, CONTENT_INLINE);
		writer_put(w, command->sha256, COMMAND_HASH_BYTES);
		write_long(w, command->data);
		return;
	}
	if (command->piece_count == 0) {
		writer_u8(w, CONTENT_EMPTY);
		return;
	}
	writer_u8(w, CONTENT_PIECES);
	writer_u16le(w, (uint16_t)command->piece_count);
	for (uint32_t i = 0; i < command->piece_count; i++) {
		const struct command_piece *piece = &command->pieces[i];

		writer_u64le(w, piece->chunk);
		writer_u32le(w, piece->bytes);
		writer_put(w, piece->sha256, COMMAND_HASH_BYTES);
	}
}

static bool has_base(const struct command *command, uint32_t fields)
{
	return (fields & F_BASE) || (command->op == COMMAND_WRITE_RANGES &&
				     (command->flags & COMMAND_IF_ALONE));
}

static void write_fields(struct writer *w, const struct command *command,
			 uint32_t fields)
{
	if (fields & F_INO)
		writer_u64le(w, command->ino);
	if (fields & F_NAME)
		write_short(w, command->name);
	if (fields & F_TARGET)
		writer_u64le(w, command->target);
	if (fields & F_TARGET_NAME)
		write_short(w, command->target_name);
	if (fields & F_FLAGS)
		writer_u32le(w, command->flags);
	if (fields & F_MODE)
		writer_u32le(w, command->mode |
					command->masked << MASKED_SHIFT);
	if (fields & F_OWNER) {
		writer_u32le(w, command->uid);
		writer_u32le(w, command->gid);
	}
	if (fields & F_RDEV)
		writer_u64le(w, command->rdev);
	if (fields & F_TIMES) {
		writer_u32le(w, command->set_mask);
		writer_u64le(w, (uint64_t)command->atime_ns);
		writer_u64le(w, (uint64_t)command->mtime_ns);
	}
	if (fields & F_SIZE)
		writer_u64le(w, command->size_bytes);
	if (fields & F_OFFSET)
		writer_u64le(w, command->offset);
	if (fields & F_LENGTH)
		writer_u64le(w, command->length);
	if (has_base(command, fields))
		writer_u64le(w, command->base_version);
	if (fields & F_DATA)
		write_long(w, command->data);
	if (fields & F_CONTENT)
		write_content(w, command);
	if (fields & F_LEASE)
		writer_u64le(w, (uint64_t)command->lease_ns);
	if (fields & F_NODE)
		writer_u32le(w, command->node);
	if (fields & F_SOURCES)
		write_short(w, command->sources);
	if (fields & F_RANGES)
		write_short(w, command->ranges);
}

static void write_user(struct writer *w, const struct command_user *user)
{
	writer_u8(w, COMMAND_VERSION_USER);
	writer_u32le(w, user->uid);
	writer_u32le(w, user->gid);
	writer_u8(w, user->writes ? USER_WRITES : 0);
	write_short(w, user->groups);
}

enum rfs_err command_encode(const struct command *command, void *image,
			    size_t size, size_t *bytes)
{
	const struct op_row *row = op_row(command->op);
	const struct hold_form *form = op_hold_form(command);
	struct writer w;

	CHECK(row != NULL);
	CHECK(form != NULL || command->hold_traits == 0);
	CHECK(!command->depth_limited || command->op == COMMAND_RENAME);
	CHECK(!command->shows_lock || command->linux_locks);
	CHECK(!command->sticky_uid || op_has(command->op, OP_REMOVES_NAME));
	CHECK(!command->masked || op_has(command->op, OP_MASKED));
	CHECK(command->op != COMMAND_RENAME || command->depth_limited ||
	      !(command->flags & COMMAND_WHITEOUT));
	writer_init(&w, image, size);
	if (command->prunes)
		writer_u8(&w, COMMAND_VERSION_PRUNES);
	if (command->user.uid != 0)
		write_user(&w, &command->user);
	writer_u8(&w, command_version(command));
	writer_u8(&w, (uint8_t)(form ? form->number : command->op));
	writer_u64le(&w, command->session);
	writer_u64le(&w, command->seq);
	writer_u64le(&w, command->acked_below);
	write_fields(&w, command, row->fields | (form ? form->fields : 0));
	if (command_version(command) >= COMMAND_VERSION_NOTES && (row->traits & OP_NOTED))
		write_short(&w, command->note);
	if (command->sticky_uid != 0)
		writer_u32le(&w, command->sticky_uid);
	if (w.bad)
		return RFS_ERR_FULL;
	*bytes = writer_bytes(&w);
	return RFS_ERR_OK;
}

/* ---- decoding -------------------------------------------------------- */

static struct bytes read_view(struct reader *r, size_t bytes)
{
	const uint8_t *at = reader_take(r, bytes);

	return (struct bytes){ at, at ? bytes : 0 };
}

static void read_hash(struct reader *r, uint8_t hash[COMMAND_HASH_BYTES])
{
	const uint8_t *at = reader_take(r, COMMAND_HASH_BYTES);

	if (at)
		memcpy(hash, at, COMMAND_HASH_BYTES);
}

static void read_pieces(struct reader *r, struct command *command)
{
	uint32_t count = reader_u16le(r);

	if (count == 0 || count > COMMAND_PIECES_MAX) {
		r->bad = true;
		return;
	}
	command->piece_count = count;
	for (uint32_t i = 0; i < count; i++) {
		struct command_piece *piece = &command->pieces[i];

		piece->chunk = reader_u64le(r);
		piece->bytes = reader_u32le(r);
		read_hash(r, piece->sha256);
	}
}

static void read_content(struct reader *r, struct command *command)
{
	switch (reader_u8(r)) {
	case CONTENT_EMPTY:
		return;
	case CONTENT_INLINE:
		read_hash(r, command->sha256);
		command->data = read_view(r, reader_u32le(r));
		if (command->data.bytes == 0)
			r->bad = true;
		return;
	case CONTENT_SLICES:
		command->slice_hashes = read_view(r, reader_u16le(r));
		command->data = read_view(r, reader_u32le(r));
		if (command->slice_hashes.bytes == 0)
			r->bad = true;
		return;
	case CONTENT_PIECES:
		read_pieces(r, command);
		return;
	default:
		r->bad = true;
	}
}

static void read_fields(struct reader *r, struct command *command,
			uint32_t fields)
{
	if (fields & F_INO)
		command->ino = reader_u64le(r);
	if (fields & F_NAME)
		command->name = read_view(r, reader_u16le(r));
	if (fields & F_TARGET)
		command->target = reader_u64le(r);
	if (fields & F_TARGET_NAME)
		command->target_name = read_view(r, reader_u16le(r));
	if (fields & F_FLAGS)
		command->flags = reader_u32le(r);
	if (fields & F_MODE)
		command->mode = reader_u32le(r);
	if (fields & F_OWNER) {
		command->uid = reader_u32le(r);
		command->gid = reader_u32le(r);
	}
	if (fields & F_RDEV)
		command->rdev = reader_u64le(r);
	if (fields & F_TIMES) {
		command->set_mask = reader_u32le(r);
		command->atime_ns = (int64_t)reader_u64le(r);
		command->mtime_ns = (int64_t)reader_u64le(r);
	}
	if (fields & F_SIZE)
		command->size_bytes = reader_u64le(r);
	if (fields & F_OFFSET)
		command->offset = reader_u64le(r);
	if (fields & F_LENGTH)
		command->length = reader_u64le(r);
	if (has_base(command, fields))
		command->base_version = reader_u64le(r);
	if (fields & F_DATA)
		command->data = read_view(r, reader_u32le(r));
	if (fields & F_CONTENT)
		read_content(r, command);
	if (fields & F_LEASE)
		command->lease_ns = (int64_t)reader_u64le(r);
	if (fields & F_NODE)
		command->node = reader_u32le(r);
	if (fields & F_SOURCES)
		command->sources = read_view(r, reader_u16le(r));
	if (fields & F_RANGES)
		command->ranges = read_view(r, reader_u16le(r));
}

/* Zero all fields except the large array `pieces`, which is read only up to
 * piece_count. */
static void command_clear(struct command *command)
{
	memset(command, 0, offsetof(struct command, pieces));
}

static void split_mode(struct command *command)
{
	command->masked = command->mode >> MASKED_SHIFT;
	command->mode &= (1u << MASKED_SHIFT) - 1;
}

static void read_user(struct reader *r, struct command_user *user)
{
	user->uid = reader_u32le(r);
	user->gid = reader_u32le(r);
	uint8_t bits = reader_u8(r);

	user->writes = bits & USER_WRITES;
	user->groups = read_view(r, reader_u16le(r));
	/* Refuse a prefix for root, and unknown bits. Each command must have
	 * exactly one encoding. */
	if (user->uid == 0 || (bits & ~USER_WRITES))
		r->bad = true;
}

enum rfs_err command_decode(const void *image, size_t bytes,
			    struct command *command)
{
	const struct op_row *row;
	struct reader r;
	uint8_t version;

	command_clear(command);
	reader_init(&r, image, bytes);
	version = reader_u8(&r);
	command->prunes = version == COMMAND_VERSION_PRUNES;
	if (command->prunes)
		version = reader_u8(&r);
	if (version == COMMAND_VERSION_USER) {
		read_user(&r, &command->user);
		version = reader_u8(&r);
	}
	if (!r.bad && version > COMMAND_VERSION)
		return RFS_ERR_VERSION;
	const uint8_t number = reader_u8(&r);
	const struct hold_form *form = op_stored_hold_form(number, version);

	if (!form && !op_has_version((enum command_op)number, version))
		return RFS_ERR_INVALID;
	command->op = form ? COMMAND_HOLD : (enum command_op)number;
	command->hold_traits = form ? form->traits : 0;
	row = op_row(command->op);
	command->depth_limited = command->op == COMMAND_RENAME &&
				 version >= RENAME_VERSION_LIMITED;
	command->yields = command->op == COMMAND_LEASE &&
			  version >= COMMAND_VERSION_YIELDS;
	command->keeps_times = command->op == COMMAND_WRITE_RANGES &&
			       version >= COMMAND_VERSION_TIMES;
	command->linux_locks = command->op == COMMAND_LOCK &&
			       version >= COMMAND_VERSION_LINUX_LOCKS;
	command->shows_lock = command->op == COMMAND_LOCK &&
			      version >= COMMAND_VERSION_SHOWN_LOCKS;
	if (command->op == COMMAND_NOOP && version >= COMMAND_VERSION_SLICES)
		command->rise = version;
	command->session = reader_u64le(&r);
	command->seq = reader_u64le(&r);
	command->acked_below = reader_u64le(&r);
	read_fields(&r, command, row->fields | (form ? form->fields : 0));
	if (version >= COMMAND_VERSION_NOTES && (row->traits & OP_NOTED))
		command->note = read_view(&r, reader_u16le(&r));
	if (version >= COMMAND_VERSION_STICKY &&
	    (row->traits & OP_REMOVES_NAME))
		command->sticky_uid = reader_u32le(&r);
	if (version >= COMMAND_VERSION_ACL && op_has(command->op, OP_MASKED))
		split_mode(command);
	/* Refuse trailing bytes, and a format other than the one that the
	 * encoder would choose. Each command must have exactly one encoding. */
	if (r.bad || reader_left(&r) != 0 || command_version(command) != version)
		return RFS_ERR_INVALID;
	return command_check(command);
}

uint8_t command_format(struct bytes image)
{
	struct command_user user;
	struct reader r;

	reader_init(&r, image.data, image.bytes);
	const uint8_t outer = reader_u8(&r);
	uint8_t inner = outer == COMMAND_VERSION_PRUNES ? reader_u8(&r) : outer;

	if (inner == COMMAND_VERSION_USER) {
		read_user(&r, &user);
		inner = reader_u8(&r);
	}
	return inner > outer ? inner : outer;
}
